package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.Snapshot;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The times at which a node takes snapshots. */
@Timeout(120)
final class LogCompactionTest {
  private static final RaftConfig CONFIG =
      TestCluster.config().snapshotEveryEntries(10).keepEntries(0).build();

  /** Snapshots are taken only on request. */
  private static final RaftConfig UNCOMPACTED = TestCluster.config().keepEntries(0).build();

  /** A state machine whose first snapshot is written only when the test allows it. */
  private static final class SlowToWrite extends ListMachine {
    final AtomicInteger captures = new AtomicInteger();
    final CountDownLatch writeAllowed = new CountDownLatch(1);

    @Override
    public synchronized Snapshot capture() {
      Snapshot captured = super.capture();
      if (captures.incrementAndGet() > 1) {
        return captured;
      }
      return sink -> {
        try {
          writeAllowed.await();
        } catch (InterruptedException e) {
          throw new AssertionError("unexpected interrupt", e);
        }
        captured.writeTo(sink);
      };
    }
  }

  /** Trap S8: a snapshot that becomes due while another is written is not skipped. */
  @Test
  void snapshotDueDuringAnotherIsTakenAfterwards() {
    try (TestCluster cluster = new TestCluster(CONFIG, SlowToWrite::new)) {
      Member leader = cluster.leader();
      SlowToWrite machine = (SlowToWrite) leader.machine;
      try {
        for (int i = 0; i < 43; i++) {
          cluster.commit(leader, "while-the-first-is-written-" + i);
        }
        assertThat(machine.captures)
            .as("due four times, and the first is still being written")
            .hasValue(1);
      } finally {
        cluster.all().forEach(m -> ((SlowToWrite) m.machine).writeAllowed.countDown());
      }
      cluster.await("the first snapshot", () -> leader.node.status().firstIndex() > 1);
      for (int i = 0; i < 3; i++) {
        cluster.commit(leader, "afterwards-" + i); // fewer than {@code snapshotEveryEntries}
      }
      assertThat(machine.captures.get()).isGreaterThan(1);
      cluster.await("a shorter log", () -> leader.node.status().firstIndex() > 40);
    }
  }

  @Test
  void requestDuringSnapshotIsServedByNextSnapshot() {
    try (TestCluster cluster = new TestCluster(UNCOMPACTED, SlowToWrite::new)) {
      Member member = cluster.follower();
      SlowToWrite machine = (SlowToWrite) member.machine;
      CompletableFuture<Long> first;
      CompletableFuture<Long> second;
      long secondIndex;
      try {
        long firstIndex = cluster.commit(member, "in-both").id().index();
        first = member.node.takeSnapshot();
        cluster.await("the first snapshot", () -> machine.captures.get() == 1);
        secondIndex = cluster.commit(member, "only-in-the-second").id().index();
        second = member.node.takeSnapshot();
        assertThat(firstIndex).isLessThan(secondIndex);
      } finally {
        cluster.all().forEach(m -> ((SlowToWrite) m.machine).writeAllowed.countDown());
      }
      assertThat(first.join()).isLessThan(secondIndex);
      assertThat(second.join()).isGreaterThanOrEqualTo(secondIndex);
      cluster.await("a shorter log", () -> member.node.status().firstIndex() > secondIndex);
    }
  }

  @Test
  void requestFlushesDurableStateMachine() {
    try (TestCluster cluster = new TestCluster(UNCOMPACTED, ListMachine.Durable::new)) {
      Member member = cluster.follower();
      long index = cluster.commit(member, "first").id().index();
      assertThat(member.node.takeSnapshot().join()).isGreaterThanOrEqualTo(index);
      cluster.await("a shorter log", () -> member.node.status().firstIndex() > index);
    }
  }

  @Test
  void requestFailsWhenNodeStops() {
    try (TestCluster cluster = new TestCluster(UNCOMPACTED, SlowToWrite::new)) {
      Member member = cluster.follower();
      cluster.commit(member, "first");
      CompletableFuture<Long> running = member.node.takeSnapshot();
      SlowToWrite machine = (SlowToWrite) member.machine;
      cluster.await("the first snapshot", () -> machine.captures.get() == 1);
      CompletableFuture<Long> waiting = member.node.takeSnapshot();
      var _ = waiting.whenComplete((index, failure) -> machine.writeAllowed.countDown());

      member.node.close();

      for (CompletableFuture<Long> request :
          List.of(running, waiting, member.node.takeSnapshot())) {
        assertThatThrownBy(request::join).hasCauseInstanceOf(NodeStoppedException.class);
      }
    }
  }

  /** A state machine whose flushes complete only when the test allows it. */
  private static final class SlowToFlush extends ListMachine.Durable {
    final AtomicInteger flushes = new AtomicInteger();
    final CountDownLatch flushAllowed = new CountDownLatch(1);

    @Override
    public EntryId flush() {
      EntryId applied = lastApplied();
      flushes.incrementAndGet();
      try {
        flushAllowed.await();
      } catch (InterruptedException e) {
        throw new AssertionError("unexpected interrupt", e);
      }
      return applied;
    }
  }

  @Test
  void commandsAreAppliedWhileDurableStateIsFlushed() {
    try (TestCluster cluster = new TestCluster(CONFIG, SlowToFlush::new)) {
      Member leader = cluster.leader();
      SlowToFlush machine = (SlowToFlush) leader.machine;
      try {
        for (int i = 0; i < 43; i++) {
          cluster.commit(leader, "while-the-state-is-flushed-" + i);
        }
        assertThat(machine.flushes)
            .as("due four times, and the first is still running")
            .hasValue(1);
        assertThat(leader.node.status().firstIndex()).isEqualTo(1);
      } finally {
        cluster.all().forEach(m -> ((SlowToFlush) m.machine).flushAllowed.countDown());
      }
      cluster.await("a shorter log", () -> leader.node.status().firstIndex() > 1);
    }
  }

  /** Blocks while it applies one command, and its first flush includes that command. */
  private static final class FlushedWhileApplying extends ListMachine.Durable {
    final AtomicBoolean flushed = new AtomicBoolean();
    final CountDownLatch applying = new CountDownLatch(1);
    final CountDownLatch mayReturn = new CountDownLatch(1);

    @Override
    List<String> applyAll(List<Entry> run, EntryId through) {
      List<String> results = super.applyAll(run, through);
      if (run.stream().anyMatch(entry -> entry.payload().toUtf8().equals("blocks"))) {
        applying.countDown();
        awaitLatch(mayReturn);
      }
      return results;
    }

    @Override
    public EntryId flush() {
      if (flushed.compareAndSet(false, true)) {
        awaitLatch(applying);
      }
      return super.flush();
    }

    private static void awaitLatch(CountDownLatch latch) {
      try {
        latch.await();
      } catch (InterruptedException e) {
        throw new AssertionError("the test doesn't interrupt", e);
      }
    }
  }

  @Test
  void compactionIsLimitedToEntriesThatAreReportedAsApplied() {
    try (TestCluster cluster = new TestCluster(CONFIG, FlushedWhileApplying::new)) {
      Member leader = cluster.leader();
      try {
        for (int i = 0; i < 10; i++) {
          cluster.commit(leader, "before-" + i);
        }
        var blocked = leader.node.propose(Bytes.utf8("blocks"));
        cluster.await("a shorter log", () -> leader.node.status().firstIndex() > 1);
        assertThat(blocked).isNotDone();
      } finally {
        cluster.all().forEach(m -> ((FlushedWhileApplying) m.machine).mayReturn.countDown());
      }
      cluster.commit(leader, "after");
    }
  }
}
