package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.LogBatch;
import io.balsa.raft.ReadMode;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.LogCompactedException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Applications that follow the committed log. */
@Timeout(120)
final class LogReadingTest {
  private static final RaftConfig CONFIG = TestCluster.config().keepEntries(0).build();

  /** Reads batches until the copy has this many commands. Returns the index from which to continue. */
  private static long follow(Member member, long fromIndex, int count, List<String> copy) {
    long next = fromIndex;
    while (copy.size() < count) {
      LogBatch batch = member.node.readLog(next).join();
      batch.commands().forEach(command -> copy.add(command.payload().toUtf8()));
      next = batch.nextIndex();
    }
    return next;
  }

  @Test
  void followerDeliversEveryCommandOnceAcrossLeaderChange() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      Member first = cluster.leader();
      Member member = cluster.except(first).get(0);
      List<String> copy = new ArrayList<>();
      cluster.commit(member, "a");
      cluster.commit(member, "b");
      long next = follow(member, 1, 2, copy);

      CompletableFuture<LogBatch> waiting = member.node.readLog(next + 100);
      cluster.moveLeaderTo(member);
      for (int i = 0; i < 200; i++) {
        cluster.commit(member, "later-" + i);
      }
      follow(member, next, 202, copy);

      assertThat(copy).isEqualTo(member.machine.commands());
      assertThat(waiting.join().commands().get(0).index()).isGreaterThanOrEqualTo(next + 100);
    }
  }

  /** Follows the procedure that {@link io.balsa.raft.RaftNode#readLog} documents for a reader whose entries were compacted. */
  @Test
  void readerContinuesFromStateAfterCompaction() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      Member member = cluster.follower();
      cluster.commit(member, "a");
      cluster.commit(member, "b");
      member.node.takeSnapshot().join();
      cluster.await("a shorter log", () -> member.node.status().firstIndex() > 1);

      assertThatThrownBy(() -> member.node.readLog(1).join())
          .isInstanceOf(CompletionException.class)
          .cause()
          .isInstanceOfSatisfying(
              LogCompactedException.class, e -> assertThat(e.firstIndex()).isGreaterThan(1));

      List<String> copy = new ArrayList<>();
      long applied =
          member
              .node
              .query(
                  ReadMode.LOCAL,
                  () -> {
                    copy.addAll(member.machine.commands());
                    return member.node.status().appliedIndex();
                  })
              .join();
      cluster.commit(member, "c");
      follow(member, applied + 1, 3, copy);
      assertThat(copy).containsExactly("a", "b", "c");
    }
  }

  @Test
  void waitingReadFailsWhenNodeStops() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      Member member = cluster.follower();
      CompletableFuture<LogBatch> waiting = member.node.readLog(1000);
      member.node.close();
      assertThatThrownBy(waiting::join).hasCauseInstanceOf(NodeStoppedException.class);
      assertThatThrownBy(member.node.readLog(1)::join)
          .hasCauseInstanceOf(NodeStoppedException.class);
    }
  }
}
