package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LeaderTaskTest.LastCommand;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The metrics of a node for Micrometer. */
@Timeout(120)
final class RaftMetersTest {
  @Test
  void leaderReportsProposalsAndLagOfFollower() throws InterruptedException {
    try (MemoryGroup<String> group =
        new MemoryGroup<>(List.of(new LastCommand(), new LastCommand()))) {
      RaftNode<String> leader = group.leader();
      SimpleMeterRegistry registry = new SimpleMeterRegistry();
      CountDownLatch followerAdded = new CountDownLatch(1);
      registry
          .config()
          .onMeterAdded(
              meter -> {
                if (meter.getId().getTag("peer") != null) {
                  followerAdded.countDown();
                }
              });
      new RaftMeters(leader).bindTo(registry);

      assertThat(leader.propose(Bytes.utf8("x")).join()).isInstanceOf(Outcome.Committed.class);

      assertThat(registry.get("balsa.raft.proposals").timer().count()).isEqualTo(1);
      assertThat(registry.get("balsa.raft.applied.index").gauge().value()).isPositive();
      followerAdded.await();
      Gauge lag = registry.get("balsa.raft.follower.lag").gauge();
      assertThat(lag.value()).isLessThan(leader.status().lastIndex());
      assertThat(lag.getId().getTag("node")).isEqualTo(leader.status().self().toString());
    }
  }
}
