package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.StorageException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node whose disk is full waits for space instead of stopping. */
@Timeout(120)
@Tag("slow")
final class FullDiskTest {
  private static final RaftConfig CONFIG =
      TestCluster.config().snapshotEveryEntries(5).keepEntries(0).build();

  /** A durable state machine whose disk has room for a limited number of commands. */
  private static final class Machine extends ListMachine.Durable {
    final AtomicInteger failures = new AtomicInteger();
    final AtomicInteger room = new AtomicInteger(Integer.MAX_VALUE);

    @Override
    public void applyAll(List<Entry> run, EntryId through, Results<String> results) {
      for (Entry command : run) {
        failIfFull();
        room.decrementAndGet();
        results.add(applyAll(List.of(command), command.id()).get(0));
      }
      if (last().index() < through.index()) {
        var _ = applyAll(List.of(), through);
      }
    }

    @Override
    public EntryId flush() {
      failIfFull();
      return super.flush();
    }

    private void failIfFull() {
      if (room.get() == 0) {
        failures.incrementAndGet();
        throw new StorageException.Retryable("the disk was filled by the test");
      }
    }
  }

  @Test
  void leaderWithFullLogDiskIsReplacedAndCatchesUpLater() {
    try (TestCluster cluster = new TestCluster(CONFIG, Machine::new)) {
      Member full = cluster.leader();
      cluster.commit(full, "before");
      full.logStore.setFull(true);
      var pending = full.node.propose(Bytes.utf8("during"));
      cluster.await(
          "another leader",
          () -> cluster.except(full).stream().anyMatch(member -> member.node.status().isLeader()));
      assertThat(full.node.stopped()).isNotDone();

      full.logStore.setFull(false);
      Outcome<String> outcome = pending.join();
      cluster.commit(cluster.leader(), "after");
      cluster.await("the log", () -> full.machine.commands().contains("after"));
      if (outcome instanceof Outcome.Committed<String>) {
        assertThat(full.machine.commands()).contains("during");
      }
    }
  }

  /** The disk is full before the first command, and again in the middle of the next batch. */
  @Test
  void eachCommandIsAppliedOnceAfterStateDiskHasRoomAgain() {
    try (TestCluster cluster = new TestCluster(CONFIG, Machine::new)) {
      Member leader = cluster.leader();
      Machine machine = (Machine) leader.machine;
      machine.room.set(0);
      var pending =
          Stream.of("a", "b", "c").map(text -> leader.node.propose(Bytes.utf8(text))).toList();
      cluster.await("repeated attempts", () -> machine.failures.get() > 1);
      assertThat(pending).noneMatch(CompletableFuture::isDone);
      int failures = machine.failures.get();
      machine.room.set(2);
      cluster.await("another attempt", () -> machine.failures.get() > failures + 1);
      machine.room.set(Integer.MAX_VALUE);
      assertThat(pending).allMatch(each -> each.join() instanceof Outcome.Committed);
      assertThat(machine.commands()).containsExactly("a", "b", "c");
      for (int i = 0; i < 5; i++) {
        cluster.commit(leader, "after-" + i);
      }
      cluster.await("a compacted log", () -> leader.node.status().firstIndex() > 1);
    }
  }

  @Test
  void nodeWithFullDisksCanBeClosed() {
    try (TestCluster cluster = new TestCluster(CONFIG, Machine::new)) {
      Member follower = cluster.follower();
      ((Machine) follower.machine).room.set(0);
      cluster.commit(cluster.leader(), "a");
      cluster.await("an attempt", () -> ((Machine) follower.machine).failures.get() > 0);
      follower.logStore.setFull(true);
      cluster.commit(cluster.leader(), "b");
      follower.node.close();
      assertThat(follower.node.stopped()).isCompleted();
    }
  }
}
