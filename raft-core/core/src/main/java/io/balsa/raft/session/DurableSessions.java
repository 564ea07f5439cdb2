package io.balsa.raft.session;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Sessions of a durable state machine. The table is stored in the same atomic write as the effects of the commands. */
final class DurableSessions<R> extends SessionStateMachine<R>
    implements DurableStateMachine<SessionResult<R>> {
  private final DurableStateMachine<R> durable;
  private final SessionRows rows;
  private final SessionJournal journal;

  /** Whether the table may list commands that the stored state lacks. A new node would skip them as duplicates. */
  private boolean isAheadOfState;

  private boolean isPartlyRestored;

  DurableSessions(DurableStateMachine<R> durable, ResultCodec<R> codec, SessionRows rows) {
    super(durable, codec);
    this.durable = durable;
    this.rows = rows;
    this.journal = new SessionJournal(rows);
    comparisonState().load(rows, observer -> {});
    replaceTable(journal.load());
  }

  /**
   * Applies a batch, and stores its effects and the session table in one atomic write. If the disk is full, all commands already
   * have their results, so the node repeats the call without them.
   */
  @Override
  void applyBatch(
      List<Entry> commands,
      EntryId through,
      Consumer<SessionResult<R>> results,
      Runnable onProgress) {
    isAheadOfState = true;
    rows.atomically(() -> {
      super.applyBatch(commands, through, results, onProgress);
      journal.save(table);
      comparisonState().save(rows);
    });
    isAheadOfState = false;
  }

  @Override
  public EntryId lastApplied() {
    if (isAheadOfState) {
      throw new IllegalStateException(
          "a write is unfinished: open the state machine and wrap it again");
    }
    EntryId last = durable.lastApplied();
    current.onLoaded(last);
    return last;
  }

  @Override
  public EntryId flush() {
    return durable.flush();
  }

  @Override
  public Snapshot capture() {
    return durable.capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    // Captures the current state before it is replaced. The divergence check preserves it if it is
    // more trustworthy than the snapshot, but only the restored rows show whether it is.
    try (Snapshot former = captureBeforeRestore()) {
      isPartlyRestored = true;
      durable.restore(meta, snapshot);
      isPartlyRestored = false;
      comparisonState()
          .load(
              rows,
              observer -> observer.onSuperseded(current.metaBefore(meta), () -> former::writeTo));
    }
    replaceTable(journal.load());
    current.onLoaded(meta.last());
  }

  /**
   * Captures the state that a restore is about to replace. A failure must not prevent the restore, so it is thrown only when the
   * returned snapshot is written.
   */
  private Snapshot captureBeforeRestore() {
    try {
      return comparisonState().hasHistory() && !isPartlyRestored
          ? durable.capture()
          : failing("the restore had already begun");
    } catch (RuntimeException e) {
      return failing(e.toString());
    }
  }

  private static Snapshot failing(String reason) {
    return sink -> {
      throw new IOException(reason);
    };
  }

  @Override
  public OptionalLong checksum() {
    CRC32C crc = new CRC32C();
    SessionJournal.encode(
        table::writeTo, new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    return durable.checksum().stream().map(state -> state ^ (crc.getValue() << 32)).findAny();
  }
}
