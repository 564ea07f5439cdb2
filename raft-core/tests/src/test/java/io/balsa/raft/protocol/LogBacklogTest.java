package io.balsa.raft.protocol;

import static io.balsa.raft.protocol.CoreUnderTest.B;
import static io.balsa.raft.protocol.CoreUnderTest.HEARTBEAT;
import static io.balsa.raft.protocol.CoreUnderTest.heartbeatResponse;
import static io.balsa.raft.protocol.CoreUnderTest.leader;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A leader that rejects proposals because its backlog is full. */
final class LogBacklogTest {
  @Test
  void probesOfTheDiskDoNotAccumulate() {
    CoreUnderTest leader = leader(1);
    leader.acknowledge(B, 1);
    leader.fillLogBacklog();

    runHeartbeats(leader);
    assertThat(leader.status().last().index()).isEqualTo(2);

    leader.acknowledge(B, 2);
    runHeartbeats(leader);
    assertThat(leader.status().last().index()).isEqualTo(3);
  }

  /** Runs 50 heartbeat intervals, in which follower B answers only heartbeats, as if its own backlog were full too. */
  private static void runHeartbeats(CoreUnderTest leader) {
    for (int i = 0; i < 50; i++) {
      leader.run(HEARTBEAT);
      leader.completeWrites();
      leader.receive(B, heartbeatResponse(leader.term(), 0));
    }
  }
}
