package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.storage.rocksdb.database.Database;
import io.balsa.raft.storage.rocksdb.database.FileTotals;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.storage.rocksdb.database.Tombstones;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.DBOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The database of a state machine. It drops the deleted rows that slow down its scans, in the background. Thread-safe. */
final class StateDatabase extends Database {
  private static final Logger LOG = LoggerFactory.getLogger(StateDatabase.class);

  /** The minimum number of tombstones that is worth a rewrite. Scanning fewer takes less time than flushing a command to the log. */
  private static final long TOMBSTONES_MIN = 1_000;

  /** The maximum size of the files that one compaction reads. */
  static final long STEP_BYTES_MAX = 128 << 20;

  private static final int THREADS = 4;

  /** Shared by all databases. It has several threads, so that one large rewrite doesn't delay the other groups. */
  private static final Executor RECLAIMS = ThreadRuntime.daemon().pool("balsa-reclaim", THREADS);

  private final Tombstones policy = new Tombstones();
  private final AtomicLong uncheckedSkips = new AtomicLong();
  private final AtomicBoolean isReclaiming = new AtomicBoolean();
  private volatile long reclaimedSequence;

  StateDatabase(
      Path path, boolean create, DBOptions options, List<ColumnFamilyDescriptor> families) {
    super(path, create, options, families);
  }

  /** Records how many tombstones a finished scan has skipped, which may start a compaction in the background. Never blocks. */
  void onScanned(RowRange range, long rows, long tombstones) {
    policy.onScanned(range, rows, tombstones);
    if (uncheckedSkips.addAndGet(tombstones) >= TOMBSTONES_MIN
        && isReclaiming.compareAndSet(false, true)) {
      uncheckedSkips.set(0);
      RECLAIMS.execute(() -> reclaimExcess(usableBytes()));
    }
  }

  /** Compacts the key ranges with too many tombstones, if {@code usableBytes} of free disk space suffice. Blocks. */
  void reclaimExcess(long usableBytes) {
    if (!tryRetain()) {
      return;
    }
    try {
      if (hasOldReader() || !hasRoom(usableBytes)) {
        return;
      }
      for (RowRange range : takeRanges()) {
        reclaimedSequence = db().getLatestSequenceNumber();
        flush();
        reclaim(column(0), range);
      }
    } catch (StorageException | NodeStoppedException e) {
      LOG.debug(
          "can't drop the deleted rows of {}; its next write or flush reports a lasting failure",
          path(),
          e);
    } finally {
      isReclaiming.set(false);
      release();
    }
  }

  /**
   * Returns whether there is enough free space for a rewrite, which must not fill the volume that the logs of all groups share.
   * Only one step counts, because each step frees its input files.
   */
  private boolean hasRoom(long usableBytes) {
    return usableBytes / (2 * THREADS)
        > Math.min(fileTotals(column(0)).fileBytes(), STEP_BYTES_MAX);
  }

  private List<RowRange> takeRanges() {
    FileTotals totals = fileTotals(column(0));
    return policy.takeRanges(
        totals.rows() + property("rocksdb.num-entries-active-mem-table"),
        totals.tombstones() + property("rocksdb.num-deletes-active-mem-table"),
        TOMBSTONES_MIN);
  }

  /**
   * Returns whether a read from before the last rewrite is still open. Another rewrite would be useless, because RocksDB keeps
   * the same tombstones for that read.
   */
  private boolean hasOldReader() {
    long oldest = property("rocksdb.oldest-snapshot-sequence");
    return oldest != 0 && oldest < reclaimedSequence;
  }
}
