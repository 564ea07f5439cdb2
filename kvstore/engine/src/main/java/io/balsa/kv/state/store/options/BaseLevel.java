package io.balsa.kv.state.store.options;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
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

  /** RocksDB's default. */
  private static final long BYTES_MAX = 256 << 20;

  private long bytes = BYTES_MAX;

  /** Resizes the level if its size is off by a factor of more than two. Called after a flush. */
  public synchronized void adjust(RocksDB db, ColumnFamilyHandle column) {
    LevelMetaData flushed = db.getColumnFamilyMetaData(column).levels().get(0);
    if (flushed.files().size() < ColumnOptions.FLUSHED_FILES_MAX / 2) {
      return; // Too few files for an estimate.
    }
    long level0Bytes = flushed.size() / flushed.files().size() * ColumnOptions.FLUSHED_FILES_MAX;
    long wanted = Math.max(BYTES_MIN, Math.min(BYTES_MAX, RATIO_TO_LEVEL_0 * level0Bytes));
    if (wanted < bytes / 2 || wanted > bytes * 2) {
      resize(db, column, wanted);
    }
  }

  private void resize(RocksDB db, ColumnFamilyHandle column, long newBytes) {
    try {
      db.setOptions(
          column,
          MutableColumnFamilyOptions.builder()
              .setMaxBytesForLevelBase(newBytes)
              .setTargetFileSizeBase(newBytes / RATIO_TO_LEVEL_0)
              .build());
      bytes = newBytes;
    } catch (RocksDBException e) {
      LOG.debug("can't resize the base level; retrying after the next flush", e);
    }
  }
}
