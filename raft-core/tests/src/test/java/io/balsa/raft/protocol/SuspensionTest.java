package io.balsa.raft.protocol;

import static io.balsa.raft.protocol.CoreUnderTest.B;
import static io.balsa.raft.protocol.CoreUnderTest.ELECTION;
import static io.balsa.raft.protocol.CoreUnderTest.follower;
import static io.balsa.raft.protocol.CoreUnderTest.heartbeat;
import static io.balsa.raft.protocol.CoreUnderTest.heartbeatResponse;
import static io.balsa.raft.protocol.CoreUnderTest.leader;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Role;
import org.junit.jupiter.api.Test;

/**
 * Nodes whose processes were suspended, for example with their virtual machines. If all nodes were, the leader and the
 * followers should continue without an election.
 */
final class SuspensionTest {
  private static final long LONG = 10 * ELECTION;

  @Test
  void leaderExpectsResponsesOnlyAfterItsNextHeartbeat() {
    CoreUnderTest leader = leader(1);
    for (int i = 0; i < 3; i++) {
      assertThat(leader.advance(LONG)).contains("send b Heartbeat t2 commit=0 read=0");
      assertThat(leader.role()).isEqualTo(Role.LEADER);
      leader.receive(B, heartbeatResponse(2, 0));
    }
  }

  @Test
  void leaderWithoutQuorumStepsDownAlthoughItIsSuspendedRepeatedly() {
    CoreUnderTest leader = leader(1);
    leader.advance(LONG);
    leader.advance(LONG);
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void followerWaitsForTheLeaderOnceMore() {
    CoreUnderTest node = follower(1, 1);
    for (int i = 0; i < 3; i++) {
      node.receive(B, heartbeat(1, 0, 0));
      assertThat(node.advance(LONG)).isEmpty();
    }
    assertThat(node.advance(LONG)).isNotEmpty(); // pre-votes
  }
}
