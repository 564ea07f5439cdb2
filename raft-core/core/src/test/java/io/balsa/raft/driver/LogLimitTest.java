package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.RaftConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The limit of the log's size in bytes. */
@Timeout(120)
@Tag("slow")
final class LogLimitTest {
  private static final String COMMAND = "x".repeat(10_000);
  private static final int COMMANDS_MAX = 40;
  private static final RaftConfig CONFIG =
      TestCluster.config().logBytesMax(COMMANDS_MAX * 10_000L).build();

  private static long entries(Member member) {
    NodeStatus status = member.node.status();
    return status.lastIndex() - status.firstIndex() + 1;
  }

  private static void commit(TestCluster cluster, Member at, int commands) {
    for (int i = 0; i < commands; i++) {
      cluster.commit(at, COMMAND);
    }
  }

  /**
   * Waits until the log keeps at most {@code entriesMax} of its current entries. Commits small commands meanwhile, to trigger a
   * snapshot that became due during the previous one.
   */
  private static void awaitEntries(TestCluster cluster, Member member, int entriesMax) {
    long last = member.node.status().lastIndex();
    for (int i = 0; i < 1000 && member.node.status().firstIndex() <= last - entriesMax; i++) {
      cluster.commit(member, "small");
    }
    cluster.await("a shorter log", () -> member.node.status().firstIndex() > last - entriesMax);
  }

  @Test
  void largeEntriesAreCompactedEarlyAndALowerLimitAppliesAtOnce() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine.Durable::new)) {
      Member leader = cluster.leader();
      commit(cluster, leader, 3 * COMMANDS_MAX);
      awaitEntries(cluster, leader, COMMANDS_MAX);
      assertThat(entries(leader)).as("kept for slow followers").isGreaterThan(COMMANDS_MAX / 3);

      commit(cluster, leader, 3);
      leader.node.limitLog(50_000);
      cluster.await("a shorter log", () -> entries(leader) <= 2);
    }
  }

  /** The log must shrink first: on a full disk, another flush would need the space that the compaction frees. */
  @Test
  void lowerLimitFreesFlushedEntriesWithoutAnotherFlush() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine.Durable::new)) {
      Member leader = cluster.leader();
      commit(cluster, leader, 10);
      leader.node.takeSnapshot().join();
      long unflushed = cluster.commit(leader, COMMAND.repeat(3)).id().index();
      synchronized (leader.machine) {
        leader.node.limitLog(1_000);
        cluster.await("a compaction", () -> leader.node.status().firstIndex() == unflushed);
      }
    }
  }

  @Test
  void smallEntriesAreLimitedByTheirNumber() {
    RaftConfig config = TestCluster.config().logEntriesMax(COMMANDS_MAX).build();
    try (TestCluster cluster = new TestCluster(config, ListMachine.Durable::new)) {
      Member leader = cluster.leader();
      Member blocked = cluster.follower();
      cluster.commit(blocked, "first");
      synchronized (blocked.machine) {
        for (int i = 0; i < 4 * COMMANDS_MAX; i++) {
          cluster.commit(leader, "small");
        }
        assertThat(entries(blocked)).isLessThan(3 * COMMANDS_MAX);
        awaitEntries(cluster, leader, COMMANDS_MAX);
      }
      cluster.awaitAgreement(cluster.all(), 4 * COMMANDS_MAX);
    }
  }

  @Test
  void entriesFromBeforeARestartCount() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine.Durable::new)) {
      Member follower = cluster.follower();
      for (int start = 0; start < 12; start++) {
        cluster.restart(follower);
        commit(cluster, follower, COMMANDS_MAX / 8);
      }
      awaitEntries(cluster, follower, COMMANDS_MAX);
    }
  }

  @Test
  void followerWithABlockedStateMachineStopsAppending() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine.Durable::new)) {
      Member leader = cluster.leader();
      Member blocked = cluster.follower();
      cluster.commit(blocked, "first");
      synchronized (blocked.machine) {
        for (int i = 0; i < 3 * COMMANDS_MAX; i++) {
          cluster.commit(leader, COMMAND);
        }
        assertThat(entries(blocked)).isLessThan(2 * COMMANDS_MAX);
      }
      cluster.awaitAgreement(cluster.all(), 3 * COMMANDS_MAX);
    }
  }
}
