package io.balsa.raft.protocol.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** With an election timeout of 1,000 and a clock drift of up to 10 %, a lease lasts 818. */
final class LeaderLeaseTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");
  private static final NodeId N4 = NodeId.of("n4");
  private static final JointQuorum THREE =
      new JointQuorum(Membership.ofVoters(List.of(N1, N2, N3)));

  private final LeaderLease lease = new LeaderLease(1_000, 100_000);

  private void heartbeat(long sequence, long at, NodeId... answering) {
    lease.onSent(sequence, at);
    for (NodeId peer : answering) {
      lease.onResponse(peer, sequence);
    }
  }

  @Test
  void responsesOfMajorityEstablishLease() {
    assertThat(lease.isValid(N1, THREE, 0)).isFalse();
    heartbeat(1, 100);
    assertThat(lease.isValid(N1, THREE, 100)).as("sent but not answered").isFalse();
    lease.onResponse(N2, 1);
    assertThat(lease.isValid(N1, THREE, 101)).isTrue();
  }

  /** The lease counts from the sending of the heartbeat, so a late response doesn't extend it (trap R9). */
  @Test
  void leaseStartsWhenHeartbeatWasSent() {
    heartbeat(1, 100);
    lease.onResponse(N2, 1);
    assertThat(lease.isValid(N1, THREE, 917)).isTrue();
    assertThat(lease.isValid(N1, THREE, 918)).isFalse();
    lease.onResponse(N3, 1);
    assertThat(lease.isValid(N1, THREE, 918))
        .as("a later response to the same heartbeat")
        .isFalse();
  }

  @Test
  void newestAnsweredHeartbeatCounts() {
    heartbeat(1, 100, N2);
    heartbeat(2, 200);
    heartbeat(3, 300, N2);
    lease.onResponse(N2, 1);
    assertThat(lease.isValid(N1, THREE, 1_100)).isTrue();
  }

  /** In a joint configuration, both the old and the new voters must confirm the lease (trap R4). */
  @Test
  void leaseNeedsBothMajoritiesOfJointMembership() {
    JointQuorum joint =
        new JointQuorum(
            new Membership(
                new TreeSet<>(List.of(N1, N4)),
                new TreeSet<>(List.of(N1, N2, N3)),
                new TreeSet<>()));
    heartbeat(1, 100, N2, N3);
    assertThat(lease.isValid(N1, joint, 101)).isFalse();
    lease.onResponse(N4, 1);
    assertThat(lease.isValid(N1, joint, 101)).isTrue();
  }

  /** A membership change resets the lease, and responses to earlier heartbeats don't renew it (trap R11). */
  @Test
  void resetIgnoresEarlierHeartbeats() {
    heartbeat(1, 100, N2, N3);
    lease.reset();
    lease.onResponse(N2, 1);
    assertThat(lease.isValid(N1, THREE, 101)).isFalse();
    heartbeat(2, 102, N2);
    assertThat(lease.isValid(N1, THREE, 103)).isTrue();
  }

  @Test
  void revokedLeaseIsNeverRenewed() {
    lease.revoke();
    heartbeat(1, 100, N2, N3);
    assertThat(lease.isEnabled()).isFalse();
    assertThat(lease.isValid(N1, THREE, 101)).isFalse();
  }

  @Test
  void disabledLeaseIsNeverValid() {
    LeaderLease none = new LeaderLease(1_000, 0);
    none.onSent(1, 100);
    none.onResponse(N2, 1);
    assertThat(none.isValid(N1, THREE, 100)).isFalse();
  }
}
