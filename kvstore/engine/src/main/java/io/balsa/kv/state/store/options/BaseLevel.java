package io.balsa.kv.state.store.options;

import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the base level of the general column family about twice as large as level 0. Thread-safe.
 *
 * <p>Each compaction of level 0 rewrites the whole base level. No fixed size suits all workloads: level 0 holds 1 MB
 * if the values are large, because only the history contains them, and 30 MB if they are small.
 */
public final class BaseLevel {
  private static final Logger LOG = LoggerFactory.getLogger(BaseLevel.class);

  private static final int RATIO_TO_LEVEL_0 = 2;
  private static final long BYTES_MIN = 2 << 20;

  /** The initial and maximum size of the base level, which is RocksDB's default. */
  private static final long BYTES_MAX = 256 << 20;

  private long bytes = BYTES_MAX;

  /** Resizes the level if its size is off by a factor of more than two. Called after a flush. */
  public synchronized void adjust(RocksDB db, ColumnFamilyHandle column) {
    try {
      // Unlike the column family's metadata, its statistics contain no keys, which can be long.
      Map<String, String> stats = db.getMapProperty(column, "rocksdb.cfstats");
      long files = number(stats, "compaction.L0.NumFiles");
      if (files >= ColumnOptions.FLUSHED_FILES_MAX / 2) { // Fewer are no basis for an estimate.
        resize(
            db,
            column,
            number(stats, "compaction.L0.SizeBytes") / files * ColumnOptions.FLUSHED_FILES_MAX);
      }
    } catch (RocksDBException e) {
      LOG.debug("can't resize the base level; retrying after the next flush", e);
    }
  }

  /**
   * Parses one of RocksDB's statistics, whose decimal separator depends on the locale. Returns 0 if it is missing, as for a level
   * that has never had files.
   */
  private static long number(Map<String, String> stats, String name) {
    return (long) Double.parseDouble(stats.getOrDefault(name, "0").replace(',', '.'));
  }

  private void resize(RocksDB db, ColumnFamilyHandle column, long level0Bytes)
      throws RocksDBException {
    long wanted = Math.max(BYTES_MIN, Math.min(BYTES_MAX, RATIO_TO_LEVEL_0 * level0Bytes));
    if (wanted < bytes / 2 || wanted > bytes * 2) {
      db.setOptions(
          column,
          MutableColumnFamilyOptions.builder()
              .setMaxBytesForLevelBase(wanted)
              .setTargetFileSizeBase(wanted / RATIO_TO_LEVEL_0)
              .build());
      bytes = wanted;
    }
  }
}
