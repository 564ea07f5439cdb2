package io.balsa.kv.state.rows;

import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a batch atomic although it reaches the store in several steps (decision 67). Confined to one thread.
 *
 * <p>All methods that write throw {@link io.balsa.raft.model.StorageException.Retryable} if the disk is full. Call
 * {@link #recover} before the next batch.
 */
public final class UndoLog {
  /*
   *   mark | old rows, step | old rows, step | ... | last step + applied state - mark | delete old rows
   *   `------------- after a crash: roll back ----'`----------- after a crash: committed -------------'
   *
   * After a crash, the store contains a prefix of its writes. The history is the undo log for keys: an event is written
   * before its change, and names the version that it superseded. Any other row is saved before a step overwrites it.
   * A batch that fits into one write consists of its last step, and needs neither the mark nor old rows.
   *
   * A rollback deletes each event and old row in the write that undoes it, so it continues after another crash.
   */

  private static final Logger LOG = LoggerFactory.getLogger(UndoLog.class);

  /** The first byte of a saved row that existed. A row that didn't exist is saved without any bytes. */
  private static final byte EXISTED = 1;

  private final OrderedStore store;
  private final long stepBytes;

  /**
   * Whether the store is known to contain neither the marker of an unfinished batch ({@link Tables#UNFINISHED}) nor rows saved
   * for a rollback.
   */
  private boolean isClean;

  private UndoLog(OrderedStore store, long stepBytes) {
    this.store = store;
    this.stepBytes = stepBytes;
  }

  /** Opens the undo log of a store, and {@linkplain #recover recovers} the store. */
  public static UndoLog open(OrderedStore store, long stepBytes) {
    UndoLog undo = new UndoLog(store, stepBytes);
    undo.recover(() -> {});
    return undo;
  }

  /** Whether the rows contain a part of a batch, so that no reader may see them. */
  public static boolean isUnfinished(OrderedReader rows) {
    return rows.get(Tables.UNFINISHED) != null;
  }

  /**
   * Writes a part of a batch, which is rolled back unless {@link #commit} follows.
   *
   * @param before the rows before the first step of the batch
   */
  public void writeStep(StoreWrites step, OrderedReader before) {
    isClean = false;
    StoreWrites saved = new StoreWrites();
    saved.put(Tables.UNFINISHED, Tables.EMPTY_VALUE);
    for (byte[] row : step.all().keySet()) {
      if (!Tables.isVersioned(row)) {
        saved = writeIfFull(saved);
        saved.put(Tables.undo(row), encode(before.get(row)));
      }
    }
    store.write(saved);
    store.write(step);
  }

  private static byte[] encode(byte @Nullable [] old) {
    return old == null
        ? Tables.EMPTY_VALUE
        : ByteBuffer.allocate(1 + old.length).put(EXISTED).put(old).array();
  }

  /** Writes the last step of a batch, which contains the new {@link AppliedStateRow}. */
  public void commit(StoreWrites lastStep) {
    if (!isClean) {
      lastStep.delete(Tables.UNFINISHED);
    }
    store.write(lastStep);
  }

  /**
   * Rolls an unfinished batch back, and deletes the rows that a committed one has saved for a rollback.
   *
   * @param onProgress called for each row
   */
  public void recover(Runnable onProgress) {
    if (isClean) {
      return;
    }
    try (StoreSnapshot rows = store.snapshot()) {
      boolean rollsBack = isUnfinished(rows);
      if (rollsBack) {
        AppliedStateRow state = AppliedStateRow.decode(rows.get(Tables.STATE));
        LOG.info(
            "rolling back a partly written command after entry {}; it will be applied again",
            state.applied());
        undoEvents(rows, state.revision(), onProgress);
      }
      removeOldRows(rows, rollsBack, onProgress);
    }
    isClean = true;
  }

  /** Undoes the events after a revision, from the newest to the oldest. */
  private void undoEvents(OrderedReader rows, long revision, Runnable onProgress) {
    Span events = Tables.log(revision + 1, 0, Long.MAX_VALUE - 1);
    StoreWrites writes = new StoreWrites();
    try (StoreCursor cursor = rows.cursor(events.fromKey(), events.toKey(), Direction.DOWN)) {
      while (cursor.next()) {
        writes = writeIfFull(writes);
        undo(Tables.logPosition(cursor.key()), EventRow.decode(cursor.value()), rows, writes);
        onProgress.run();
      }
    }
    store.write(writes);
  }

  private static void undo(
      HistoryPosition at, EventRow event, OrderedReader rows, StoreWrites writes) {
    writes.delete(Tables.log(at.revision(), at.sub()));
    if (event.isIndexed()) {
      writes.delete(Tables.index(event.key(), at.revision(), at.sub()));
    }
    if (event.prev().isNone()) {
      writes.delete(Tables.latest(event.key()));
    } else {
      EventRow prev = EventRow.read(rows, event.prev());
      VersionRow version =
          VersionRow.of(event.prev(), prev.create(), prev.version(), prev.lease(), prev.value());
      writes.put(Tables.latest(event.key()), version.encode());
    }
  }

  /**
   * Deletes the rows that were saved for a rollback. A rollback also restores them, and finally deletes the marker of the
   * unfinished batch.
   */
  private void removeOldRows(OrderedReader rows, boolean rollsBack, Runnable onProgress) {
    Span saved = Tables.allUndo();
    StoreWrites writes = new StoreWrites();
    try (StoreCursor cursor = rows.uncachedCursor(saved.fromKey(), saved.toKey())) {
      while (cursor.next()) {
        writes = writeIfFull(writes);
        byte[] key = cursor.key();
        writes.delete(key);
        if (rollsBack) {
          restore(Tables.undoneRow(key), cursor.value(), writes);
        }
        onProgress.run();
      }
    }
    if (rollsBack) {
      writes.delete(Tables.UNFINISHED);
    }
    if (!writes.isEmpty()) {
      store.write(writes);
    }
  }

  private static void restore(byte[] row, byte[] old, StoreWrites writes) {
    if (old.length == 0) {
      writes.delete(row);
    } else {
      writes.put(row, Arrays.copyOfRange(old, 1, old.length));
    }
  }

  /** Writes the collected rows to the store if they have reached the size limit. Returns the writes to which the next row is added. */
  private StoreWrites writeIfFull(StoreWrites writes) {
    if (writes.bytes() < stepBytes) {
      return writes;
    }
    store.write(writes);
    return new StoreWrites();
  }
}
