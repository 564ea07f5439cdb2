package io.balsa.kv.state;

import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.state.history.Compactor;
import io.balsa.kv.state.history.StatePublisher;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the state's live bytes and its dead bytes (deleted, but still in the files), and frees the dead ones. The sizes are
 * those of the history's uncompressed rows, which contain every key and value. Thread-safe. All methods throw {@link
 * io.balsa.raft.model.NodeStoppedException} once the state is closed.
 */
public final class StateSpace {
  /**
   * The disk space that deleting a key can take, in copies of the key. A deletion repeats a key in an event, an index row and a
   * tombstone, and its attachment to a lease in an undo row and two tombstones. Meanwhile, RocksDB can rewrite these rows and the
   * old one, which takes four more copies. The eighth copy stands for the rows' other fields.
   */
  private static final int COPIES_PER_DELETION = 8;

  private static final List<RowRange> KEY_TABLES =
      Stream.of(Tables.allLatest(), Tables.allAttached())
          .map(table -> new RowRange(table.fromKey(), table.toKey()))
          .toList();

  /**
   * The minimum of dead bytes that {@link #totalBytes} reports. A smaller amount can't be distinguished from the unused room of a
   * memtable, and would make a small store look fragmented.
   */
  private static final long REPORTED_DEAD_BYTES_MIN = 256 << 10;

  private final OrderedStore store;
  private final StatePublisher publisher;
  private final Compactor compactor;

  /** The live and dead bytes at the latest measurement. */
  private volatile long storedBytes;

  /** The value of {@link #removedBytes} before the history was last rewritten. */
  private volatile long reclaimedBytes;

  /** The value of {@link #removedBytes} before the {@link #KEY_TABLES} were last rewritten under pressure. */
  private volatile long reclaimedKeyBytes;

  StateSpace(OrderedStore store, StatePublisher publisher, Compactor compactor) {
    this.store = store;
    this.publisher = publisher;
    this.compactor = compactor;
  }

  /** The size of the keys and their history; never 0. Equal on all members that are {@linkplain #isSettled settled} at the same entry. Never blocks. */
  public long liveBytes() {
    return Math.max(1, publisher.state().writtenBytes() - compactor.removedBytes());
  }

  /** The live bytes, and the removed history that was still in the files at the latest {@link #measure}. Never blocks. */
  public long totalBytes() {
    long live = liveBytes();
    long dead = Math.min(storedBytes - live, removedBytes());
    return dead < REPORTED_DEAD_BYTES_MIN ? live : live + dead;
  }

  /** The size of all history that was ever removed. Never blocks. */
  public long removedBytes() {
    return compactor.removedBytes();
  }

  /**
   * The written bytes that no longer count against the quota: the removed history, and the deletions in the compacted revision. Only the
   * compaction of a later revision removes these, which a full store couldn't create. Never blocks.
   */
  public long releasedBytes() {
    return compactor.removedBytes() + compactor.keptDeletionBytes();
  }

  /** The estimated disk space that a deletion of all keys would add. May block. */
  public long deletionBytes() {
    return COPIES_PER_DELETION * store.keyBytes(KEY_TABLES);
  }

  /** The most that a put adds to {@link #deletionBytes()}. */
  public static long deletionBytesOf(PutRequest put) {
    return (long) COPIES_PER_DELETION * put.getKey().size() * (put.getLease() == 0 ? 1 : 2);
  }

  /** Whether {@link #liveBytes} includes no compacted history. Never blocks. */
  public boolean isSettled() {
    return compactor.isUpToDate();
  }

  /** The compressed size of all tables, in files and memtables. May block. */
  public long fileBytes() {
    return store.sizeBytes();
  }

  /** Fails {@link KvStateMachine#damaged} if a file has vanished. May block. */
  public void checkFiles() {
    store.checkFiles();
  }

  /** Updates {@link #totalBytes}. May block. */
  public void measure() {
    storedBytes = store.appendOnlyBytes();
  }

  /** Frees the space of all deleted rows by rewriting all files. Blocks, while reads and writes continue. */
  public void reclaimAll() {
    reclaim(List.of(RowRange.ALL));
  }

  /**
   * Rewrites the history if it has more dead bytes than the plan allows, and the ranges with too many tombstones. Under
   * pressure, also rewrites the keys after a compaction. Blocks like {@link #reclaimAll}.
   */
  public void reclaimExcess(DiskPlan plan, boolean underPressure) {
    measure();
    long live = liveBytes();
    boolean hasExcess = storedBytes - live > plan.deadBytes(live, underPressure);
    List<RowRange> ranges = new ArrayList<>(store.takeTombstoneRanges());
    // Under pressure, also rewrite the key tables. Deleted keys count in deletionBytes until a
    // rewrite, and a few long keys leave too few tombstones to trigger one.
    if (underPressure && removedBytes() - reclaimedKeyBytes > plan.deadBytes(live, true)) {
      reclaimedKeyBytes = removedBytes();
      ranges.addAll(KEY_TABLES);
    }
    if ((!hasExcess && ranges.isEmpty()) || (!underPressure && isWritingInSteps())) {
      return;
    }
    if (hasExcess) {
      ranges.add(0, deadHistory());
    }
    reclaim(ranges);
  }

  /**
   * Returns whether a batch is partly written. A rewrite then gains little: the batch's rows only look dead, and the published
   * state still needs the rows that the batch deletes.
   */
  private boolean isWritingInSteps() {
    try (StoreSnapshot rows = store.snapshot()) {
      return UndoLog.isUnfinished(rows);
    }
  }

  /**
   * Returns the history rows to rewrite: usually the compacted part. If nothing was removed since the last rewrite, returns the
   * whole history, because the deleted rows may then be those of a batch that was rolled back.
   */
  private RowRange deadHistory() {
    long removed = removedBytes();
    long through =
        removed == reclaimedBytes ? Long.MAX_VALUE - 1 : Math.max(0, publisher.state().compacted());
    reclaimedBytes = removed;
    Tables.Span span = Tables.log(0, 0, through);
    return new RowRange(span.fromKey(), span.toKey());
  }

  private void reclaim(List<RowRange> ranges) {
    // Refresh the published snapshot. It may be older than the last deletion, and would then keep
    // the deleted rows on disk.
    publisher.refresh(store::snapshot);
    Failpoints.at(KvFailpoint.RECLAIM_BEFORE);
    store.reclaim(ranges);
    measure();
  }
}
