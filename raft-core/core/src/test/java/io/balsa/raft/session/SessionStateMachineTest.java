package io.balsa.raft.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

final class SessionStateMachineTest {
  private final Replica replica = new Replica();

  private static SessionResult<String> applied(String result) {
    return new SessionResult.Applied<>(result, false);
  }

  @Test
  void duplicateCommandIsAppliedOnceAndReturnsSameResult() {
    long session = replica.open();
    assertThat(replica.command(session, 0, 1)).isEqualTo(applied("1:s1c1"));
    assertThat(replica.command(session, 0, 2)).isEqualTo(applied("2:s1c2"));
    assertThat(replica.command(session, 0, 1)).isEqualTo(applied("1:s1c1"));
    assertThat(replica.journal.lines()).containsExactly("s1c1", "s1c2");
  }

  @Test
  void commandKeepsTheTimeOfItsEntry() {
    replica.command(replica.open(), 0, 1);
    assertThat(replica.journal.lastTimeMillis).isEqualTo(2000);
  }

  @Test
  void duplicateCommandInOneBatchIsAppliedOnce() {
    long session = replica.open();
    Bytes command = Replica.numbered(session, 0, 1).encode();
    assertThat(replica.applyAll(List.of(command, command)))
        .containsExactly(applied("1:s1c1"), applied("1:s1c1"));
    assertThat(replica.journal.lines()).containsExactly("s1c1");
  }

  @Test
  void commandsAreAppliedOnlyInOrder() {
    long session = replica.open();
    assertThat(replica.command(session, 0, 2)).isInstanceOf(SessionResult.OutOfOrder.class);
    for (long number : List.of(3L, 1L, 3L, 2L, 1L, 4L, 3L)) {
      replica.command(session, 0, number);
    }
    assertThat(replica.journal.lines()).containsExactly("s1c1", "s1c2", "s1c3");
  }

  @Test
  void withdrawalFillsTheGapOrReturnsTheResult() {
    long session = replica.open();
    assertThat(replica.withdraw(session, 1)).isInstanceOf(SessionResult.Skipped.class);
    replica.command(session, 0, 2);
    assertThat(replica.command(session, 0, 1)).isInstanceOf(SessionResult.Skipped.class);
    assertThat(replica.withdraw(session, 2)).isEqualTo(applied("1:s1c2"));
  }

  @Test
  void sessionEndsIfTheGroupHasLostItsAcknowledgedCommands() {
    assertThat(replica.command(replica.open(), 1, 2)).isInstanceOf(SessionResult.Expired.class);
    assertThat(replica.sessions()).isZero();
  }

  @Test
  void acknowledgedCommandIsNotAppliedAgain() {
    long session = replica.open();
    replica.command(session, 0, 1);
    replica.command(session, 0, 2);
    replica.command(session, 1, 3);
    assertThat(replica.command(session, 0, 1)).isInstanceOf(SessionResult.Skipped.class);
    assertThat(replica.command(session, 0, 2)).isEqualTo(applied("2:s1c2"));
    assertThat(replica.journal.lines()).hasSize(3);
  }

  @Test
  void sessionsNumberCommandsIndependently() {
    long one = replica.open();
    long two = replica.open();
    replica.command(one, 0, 1);
    replica.command(two, 0, 1);
    assertThat(replica.journal.lines()).containsExactly("s1c1", "s2c1");
  }

  @Test
  void unknownAndClosedSessionsAreReportedExpired() {
    assertThat(replica.command(7, 0, 1)).isInstanceOf(SessionResult.Expired.class);
    long session = replica.open();
    replica.command(session, 0, 1);
    assertThat(replica.close(session)).isInstanceOf(SessionResult.SessionUpdated.class);
    assertThat(replica.close(session)).isInstanceOf(SessionResult.Expired.class);
    assertThat(replica.command(session, 0, 1)).isInstanceOf(SessionResult.Expired.class);
    assertThat(replica.keepAlive(session)).isInstanceOf(SessionResult.Expired.class);
    assertThat(replica.journal.lines()).hasSize(1);
  }

  @Test
  void commandWithEvictedResultIsNotAppliedAgain() {
    long session = replica.open(Replica.LIMITS.withResultBytesMax(13));
    replica.command(session, 0, 1); // 6 bytes each
    replica.command(session, 0, 2);
    assertThat(replica.command(session, 0, 1)).isEqualTo(applied("1:s1c1"));
    replica.command(session, 0, 3);
    assertThat(replica.command(session, 0, 1)).isInstanceOf(SessionResult.ResultEvicted.class);
    assertThat(replica.command(session, 0, 3)).isEqualTo(applied("3:s1c3"));
    assertThat(replica.journal.lines()).hasSize(3);
  }

  @Test
  void acknowledgementFreesResults() {
    long session = replica.open(Replica.LIMITS.withResultBytesMax(13));
    for (long number = 1; number <= 20; number++) {
      replica.command(session, number - 1, number);
      assertThat(replica.command(session, number - 1, number))
          .isInstanceOf(SessionResult.Applied.class);
    }
  }

  @Test
  void commandNumberBeyondLimitIsRejectedAndCanBeRetried() {
    long session = replica.open(Replica.LIMITS.withCommandsMax(1));
    replica.command(session, 0, 1);
    assertThat(replica.command(session, 0, 2)).isInstanceOf(SessionResult.TooManyPending.class);
    assertThat(replica.command(session, 1, 2)).isEqualTo(applied("2:s1c2"));
  }

  @Test
  void secondReportInOneTermEndsTheSession() {
    long session = replica.open();
    replica.reportSilence(session, replica.index());
    replica.term++;
    replica.reportSilence(session, replica.index());
    assertThat(replica.sessions()).isOne();
    Replica restored = replica.restored();
    restored.reportSilence(session, restored.index());
    assertThat(restored.sessions()).isZero();
  }

  @Test
  void renewalVoidsEarlierAndStaleReports() {
    long session = replica.open();
    replica.reportSilence(session, 1);
    replica.keepAlive(session);
    replica.reportSilence(session, 2);
    replica.reportSilence(session, 3);
    replica.reportSilence(session, 3);
    assertThat(replica.sessions()).isOne();
  }

  @Test
  void sessionBeyondLimitIsRefused() {
    SessionLimits limits = Replica.LIMITS.withSessionsMax(1);
    long first = replica.open(limits);
    assertThat(replica.apply(new SessionCommand.Open(limits, 7)))
        .isInstanceOf(SessionResult.TooManyPending.class);
    assertThat(replica.keepAlive(first)).isInstanceOf(SessionResult.SessionUpdated.class);
  }

  @Test
  void limitsOfOneSessionDoNotRestrictAnother() {
    long first = replica.open();
    replica.open(new SessionLimits(Duration.ofSeconds(4), 2, 1, 0));
    replica.command(first, 0, 1);
    replica.command(first, 0, 2);
    assertThat(replica.command(first, 0, 2)).isEqualTo(applied("2:s1c2"));
  }

  @Test
  void snapshotContainsWholeSessionTable() {
    long session = replica.open(Replica.LIMITS.withResultBytesMax(13).withCommandsMax(5));
    replica.command(session, 0, 1);
    replica.command(session, 1, 2);
    replica.command(session, 1, 3);
    replica.command(session, 1, 4);
    Replica restored = replica.restored();
    assertThat(restored.capture()).isEqualTo(replica.capture());
    for (Replica each : List.of(replica, restored)) {

      assertThat(each.command(session, 1, 1)).isInstanceOf(SessionResult.Skipped.class);
      assertThat(each.command(session, 1, 2)).isInstanceOf(SessionResult.ResultEvicted.class);
      assertThat(each.command(session, 1, 4)).isEqualTo(applied("4:s1c4"));
      assertThat(each.command(session, 1, 5)).isEqualTo(applied("5:s1c5"));
      assertThat(each.command(session, 1, 7)).isInstanceOf(SessionResult.OutOfOrder.class);
    }
    assertThat(restored.capture()).isEqualTo(replica.capture());
  }

  @Test
  void snapshotIsNotAffectedByLaterCommands() {
    long session = replica.open();
    Bytes before = replica.capture();
    Replica copy = replica.restored();
    replica.command(session, 0, 1);
    assertThat(copy.capture()).isEqualTo(before).isNotEqualTo(replica.capture());
  }

  @Test
  void commandWithoutSessionIsAppliedEachTime() {
    Bytes command = SessionStateMachine.withoutSession(Bytes.utf8("x"));
    assertThat(replica.apply(command)).isEqualTo(applied("1:x"));
    assertThat(replica.apply(command)).isEqualTo(applied("2:x"));
  }

  @Test
  void malformedCommandIsIgnoredAndNewerVersionStopsNode() {
    assertThat(replica.apply(Bytes.utf8("bare"))).isInstanceOf(SessionResult.InvalidCommand.class);
    assertThat(replica.apply(Bytes.EMPTY)).isInstanceOf(SessionResult.InvalidCommand.class);
    assertThat(replica.journal.lines()).isEmpty();
    byte[] newer = new SessionCommand.Open(Replica.LIMITS, 7).encode().toByteArray();
    newer[4]++;
    assertThatThrownBy(() -> replica.apply(Bytes.wrap(newer)))
        .hasMessageContaining("older version");
  }

  @Test
  void newerSnapshotFormatIsRejected() {
    SessionStateMachine<String> machine =
        new SessionStateMachine<>(new Journal(), ResultCodec.UTF8);
    byte[] newer = replica.capture().toByteArray();
    newer[0]++;
    assertThatThrownBy(() ->
            machine.restore(
                SnapshotMeta.NONE, new DataInputStream(new ByteArrayInputStream(newer))))
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContaining("session format 5");
  }

  @Test
  void durableCommandsStayCheapWithManySessions() {
    DurableReplica durable = new DurableReplica();
    for (int i = 0; i < 1000; i++) {
      durable.run(List.of(new SessionCommand.Open(Replica.LIMITS, 7).encode()), false);
    }
    durable.writtenBytes = 0;
    for (int i = 0; i < 10_000; i++) {
      durable.run(List.of(Replica.numbered(1, i, i + 1).encode()), false);
      assertThat(durable.rows)
          .hasSizeLessThan(250); // The changes count at most as much as the table.
    }
    assertThat(durable.writtenBytes / 10_000).isLessThan(400);
    assertThat(durable.rows.values()).allMatch(row -> row.size() <= 17 << 10);
    Bytes table = durable.table();
    durable.restart();
    assertThat(durable.table()).isEqualTo(table);
  }

  /**
   * The replica can't wait for space and repeat the batch: the session has already left the table, so the state machine wouldn't
   * be told of its end again.
   */
  @Test
  void fullDiskAtTheEndOfASessionStopsTheReplica() {
    DurableReplica durable = new DurableReplica();
    durable.onEnded =
        () -> {
          throw new StorageException.Retryable("No space left on device");
        };
    durable.run(List.of(new SessionCommand.Open(Replica.LIMITS, 7).encode()), false);
    assertThatThrownBy(() -> durable.run(List.of(SessionStateMachine.closing(1)), false))
        .isExactlyInstanceOf(StorageException.class);
  }

  @Test
  void durableStateMachineWithoutSessionRowsIsRejected() {
    assertThatThrownBy(() -> SessionStateMachine.of(new DurableJournal(), ResultCodec.UTF8))
        .hasMessageContaining("implement sessionRows");
    assertThatThrownBy(() -> new SessionStateMachine<>(new DurableJournal(), ResultCodec.UTF8))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("applied twice");
  }

  private static final class DurableJournal implements DurableStateMachine<String> {
    @Override
    public EntryId lastApplied() {
      return EntryId.ZERO;
    }

    @Override
    public EntryId flush() {
      return EntryId.ZERO;
    }

    @Override
    public String apply(EntryId id, Bytes command) {
      return "";
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  /** Adds the end of each session to the journal. */
  private static final class SessionJournal implements StateMachine<String>, SessionListener {
    final Journal journal = new Journal();

    @Override
    public String apply(EntryId id, Bytes command) {
      return journal.apply(id, command);
    }

    @Override
    public void onSessionEnded(long session) {
      assertThat(journal.apply(new EntryId(1, 1), Bytes.utf8("end of " + session))).isNotEmpty();
    }

    @Override
    public Snapshot capture() {
      return journal.capture();
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      journal.restore(meta, snapshot);
    }
  }

  /** The order doesn't depend on how a replica splits the log into batches. */
  @Test
  void listenerLearnsInOrderWhichSessionsHaveEnded() {
    List<Entry> entries = new ArrayList<>();
    SessionLimits limits = Replica.LIMITS.withTtl(Duration.ofSeconds(40));
    add(entries, new SessionCommand.Open(limits, 7));
    add(entries, Replica.numbered(1, 0, 1));
    add(entries, new SessionCommand.Open(limits, 7));
    add(entries, new SessionCommand.Open(limits, 7));
    for (long number = 1; number <= 2; number++) {
      add(entries, Replica.numbered(3, 0, number));
    }
    add(entries, Replica.silence(1, 2));
    add(entries, Replica.silence(1, 7));
    add(entries, Replica.numbered(4, 0, 1));
    add(entries, new SessionCommand.Close(new SessionCommand.Header(3, 0, 0)));

    SessionJournal one = new SessionJournal();
    assertThat(
            new SessionStateMachine<>(one, ResultCodec.UTF8).applyAll(entries, entries.get(9).id()))
        .hasSize(10);
    SessionJournal other = new SessionJournal();
    SessionStateMachine<String> single = new SessionStateMachine<>(other, ResultCodec.UTF8);
    entries.forEach(entry -> assertThat(single.apply(entry.id(), entry.payload())).isNotNull());

    assertThat(one.journal.lines())
        .containsExactly("s1c1", "s3c1", "s3c2", "end of 1", "s4c1", "end of 3")
        .isEqualTo(other.journal.lines());
  }

  @Test
  void stateMachineThatAddsItsResultsLastSeesEachCaller() {
    List<Entry> entries = new ArrayList<>();
    add(entries, new SessionCommand.Open(Replica.LIMITS, 7));
    add(entries, new SessionCommand.Open(Replica.LIMITS, 7));
    add(entries, Replica.numbered(1, 0, 1));
    add(entries, Replica.numbered(2, 0, 1));
    var machine = new SessionStateMachine<>(new Callers(), ResultCodec.LONG);
    assertThat(machine.applyAll(entries, entries.get(3).id()).subList(2, 4))
        .containsExactly(
            new SessionResult.Applied<>(1L, true), new SessionResult.Applied<>(2L, true));
  }

  private static final class Callers implements StateMachine<Long> {
    private LongSupplier session = () -> 0;

    @Override
    public void attach(CommandContext context) {
      session = context::session;
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      return session.getAsLong();
    }

    @Override
    public void applyAll(List<Entry> commands, EntryId through, Results<Long> results) {
      List<Long> all = commands.stream().map(each -> apply(each.id(), each.payload())).toList();
      all.forEach(results::add);
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  /** If all results arrived at the end, the node would regard a long batch as a single slow command. */
  @Test
  void resultsArriveWhileABatchIsApplied() {
    List<Entry> entries = new ArrayList<>();
    add(entries, new SessionCommand.Open(Replica.LIMITS, 7));
    for (long number = 1; number <= 3; number++) {
      add(entries, Replica.numbered(1, 0, number));
    }
    Journal journal = new Journal();
    List<Integer> appliedAtResults = new ArrayList<>();
    new SessionStateMachine<>(journal, ResultCodec.UTF8)
        .applyAll(
            entries,
            entries.get(3).id(),
            new StateMachine.Results<>() {
              @Override
              public void add(SessionResult<String> result) {
                appliedAtResults.add(journal.lines().size());
              }

              @Override
              public void refuse(String reason) {
                throw new AssertionError(reason);
              }
            });
    assertThat(appliedAtResults).containsExactly(0, 1, 2, 3);
  }

  private static void add(List<Entry> entries, SessionCommand command) {
    entries.add(Entry.command(new EntryId(1, entries.size() + 1L), command.encode()));
  }
}
