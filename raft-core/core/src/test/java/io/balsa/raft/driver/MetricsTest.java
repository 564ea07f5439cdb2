package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The measurements that a node reports to an application. */
@Timeout(120)
final class MetricsTest {
  private static final RaftConfig CONFIG =
      TestCluster.config().keepEntries(0).commandBytesMax(100).build();

  /** Counts the calls by name. Times must not be negative. */
  private static final class Calls implements RaftMetrics {
    final Map<String, Integer> counts = new ConcurrentHashMap<>();

    private void count(String call, int times, long nanos) {
      assertThat(nanos).isNotNegative();
      counts.merge(call, times, Integer::sum);
    }

    @Override
    public void onCommitted(long nanos) {
      count("committed", 1, nanos);
    }

    @Override
    public void onRejected(RejectReason reason) {
      count("rejected " + reason, 1, 0);
    }

    @Override
    public void onLeaderChange(long term, NodeId leader) {
      count("leader " + leader, 1, 0);
    }

    @Override
    public void onFlush(long nanos) {
      count("flush", 1, nanos);
    }

    @Override
    public void onAppendSent(NodeId to, int entries) {
      count("sent to " + to, entries, 0);
    }

    @Override
    public void onApplied(int entries, long nanos) {
      count("applied", entries, nanos);
    }

    @Override
    public void onSnapshotTaken(long nanos) {
      count("snapshot", 1, nanos);
    }
  }

  @Test
  void leaderReportsProposalsReplicationAndStorage() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      Member old = cluster.leader();
      Member next = cluster.except(old).get(0);
      Calls calls = new Calls();
      next.node.setMetrics(calls);
      cluster.moveLeaderTo(next);

      for (int i = 0; i < 10; i++) {
        cluster.commit(next, "command-" + i);
      }
      next.node.propose(Bytes.utf8("x".repeat(101))).join();
      next.node.takeSnapshot().join();

      assertThat(calls.counts)
          .containsEntry("committed", 10)
          .containsEntry("rejected TOO_LARGE", 1)
          .containsEntry("snapshot", 1)
          .containsKeys("flush", "leader " + next.id, "sent to " + old.id);
      assertThat(calls.counts.get("applied")).isGreaterThanOrEqualTo(10);
    }
  }

  @Test
  void nodeIgnoresFailingMetrics() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      Member member = cluster.leader();
      member.node.setMetrics(
          new RaftMetrics() {
            @Override
            public void onApplied(int entries, long nanos) {
              throw new IllegalStateException("broken by the test");
            }
          });
      cluster.commit(member, "first");
      cluster.commit(member, "second");
    }
  }
}
