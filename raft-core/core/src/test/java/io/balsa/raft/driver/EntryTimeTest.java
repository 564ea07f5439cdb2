package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The time of entries, as a state machine and a reader of the log see it. */
@Timeout(60)
final class EntryTimeTest {
  private static final GroupId GROUP = GroupId.DEFAULT;
  private static final NodeId A = NodeId.of("a");
  private static final Membership ALONE = Membership.ofVoters(List.of(A));
  private static final EntryId BASE = new EntryId(1, 1);

  private final long soon = System.currentTimeMillis() + Entry.SKEW_MILLIS;
  private final MemoryLogStore log = new MemoryLogStore();

  @Test
  void commandHasTheLeadersTime() {
    OfflineLog.bootstrap(log, GROUP, BASE, ALONE);
    long before = System.currentTimeMillis();

    assertThat(timeOfNextCommand()).isBetween(before, System.currentTimeMillis());
  }

  @Test
  void timeReturnsAfterAClockThatWasFarAhead() {
    long tomorrow = soon + Duration.ofDays(1).toMillis();
    OfflineLog.restore(
        log,
        GROUP,
        new SnapshotMeta(BASE, new MembershipEntry(BASE, ALONE), tomorrow),
        0,
        "restored");
    long before = System.currentTimeMillis();
    assertThat(timeOfNextCommand()).isBetween(before, System.currentTimeMillis());
  }

  @Test
  void timeContinuesFromTheBaseOfAnEmptyLog() {
    SnapshotMeta base = new SnapshotMeta(BASE, new MembershipEntry(BASE, ALONE), soon);
    OfflineLog.restore(log, GROUP, base, 0, "restored");

    assertThat(timeOfNextCommand()).isEqualTo(soon);
  }

  @Test
  void timeContinuesFromTheLastEntryAfterTheLossOfTheMajority() {
    OfflineLog.bootstrap(log, GROUP, BASE, ALONE);
    List<Entry> ahead = List.of(Entry.noop(new EntryId(1, 2)).withTime(soon));
    log.persist(List.of(new PersistBatch(GROUP, 2, Optional.empty(), Optional.empty(), ahead)));
    var _ =
        OfflineLog.makeOnlyVoter(
            log, new MemorySnapshotStore(), GROUP, A, Optional.of(BASE), Membership::data);

    assertThat(timeOfNextCommand()).isEqualTo(soon);
  }

  private long timeOfNextCommand() {
    try (RaftNode<Entry> node =
        RaftNode.builder(A, new Echo())
            .logStore(log.reopen())
            .snapshotStore(new MemorySnapshotStore())
            .transport(new MemoryNetwork().transport(A))
            .start()) {
      assertThat(node.awaitLeader(Duration.ofSeconds(20))).isEqualTo(A);
      Entry applied = ((Outcome.Committed<Entry>) node.propose(Bytes.utf8("now")).join()).result();
      assertThat(node.readLog(applied.index()).join().commands()).containsExactly(applied);
      return applied.timeMillis();
    }
  }

  private static final class Echo implements DurableStateMachine<Entry> {
    @Override
    public Entry apply(EntryId id, Bytes command) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void applyAll(List<Entry> commands, EntryId through, Results<Entry> results) {
      commands.forEach(results::add);
    }

    @Override
    public EntryId lastApplied() {
      return BASE;
    }

    @Override
    public EntryId flush() {
      return BASE;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
