package io.balsa.kv.state.store.options;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.storage.rocksdb.database.TableFormat;
import java.time.Duration;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.Filter;
import org.rocksdb.IndexType;

/** Creates the options of the two column families, which the caller must close. */
public final class ColumnOptions {
  private static final long MIB = 1 << 20;

  /**
   * The number of flushed files that triggers a compaction of the general column family. Higher than RocksDB's default,
   * because the files are small: small memtables keep the replay after a crash short.
   */
  static final int FLUSHED_FILES_MAX = 8;

  /**
   * The number of flushed files at which writes wait for a compaction. They aren't slowed down before: with small memtables,
   * RocksDB would soon lower their rate to 16 KiB/s, and one step of a large command would take many seconds.
   */
  private static final int STALL_FILES = 128;

  private static final Duration REWRITE_DELAY = Duration.ofMinutes(30);

  /**
   * How persistently RocksDB removes the blocks of a deleted file from the block cache. By default, they remain until the cache
   * is full, so that even a small store eventually occupies the whole cache.
   */
  private static final int UNCACHE_AGGRESSIVENESS = 10_000;

  /**
   * The unit in which a memtable grows, and in which it counts as part of the store's size. With RocksDB's default of 1 MiB, a
   * small store would report mostly unused space.
   */
  private static final long ARENA_BLOCK_BYTES = 128 << 10;

  private ColumnOptions() {}

  /**
   * Returns the options for all tables except the append-only one. The hash index speeds up point lookups. {@link BaseLevel}
   * sizes the levels.
   */
  public static ColumnFamilyOptions general(long memtableBytes, Cache cache, Filter filter) {
    return common(new Properties(), memtableBytes)
        .setLevel0FileNumCompactionTrigger(FLUSHED_FILES_MAX)
        .setMaxCompactionBytes(128 * MIB) // A compaction needs as much free space.
        .setTableFormatConfig(
            tableFormat(cache, filter)
                .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
                .setDataBlockHashTableUtilRatio(0.75));
  }

  /**
   * Returns the options for the append-only table. Files of new rows overlap no others, so RocksDB moves them to the last level
   * without rewriting them. Compactions are small, so that RocksDB can pick the files with the most deleted rows.
   */
  public static ColumnFamilyOptions appendOnly(long memtableBytes, Cache cache, Filter filter) {
    return common(withDelayedRewrites(), memtableBytes)
        .setMaxBytesForLevelBase(32 * MIB)
        .setMaxBytesForLevelMultiplier(4)
        .setTargetFileSizeBase(8 * MIB)
        .setMaxCompactionBytes(32 * MIB)
        .setTableFormatConfig(tableFormat(cache, filter).setBlockSize(8 << 10));
  }

  /**
   * Returns properties that delay the rewriting of bottommost files, which RocksDB starts once no snapshot needs a file's
   * sequence numbers. Without a delay, this doubles the bytes written, although most history is compacted soon. The rewrite is
   * still needed, because it alone drops the deleted rows that a compaction had to keep for a snapshot.
   */
  private static Properties withDelayedRewrites() {
    Properties properties = new Properties();
    properties.setProperty(
        "bottommost_file_compaction_delay", Long.toString(REWRITE_DELAY.toSeconds()));
    return properties;
  }

  /**
   * Returns the options that both column families share. Each memtable gets half of the configured size, because both memtables
   * are flushed when one is full.
   *
   * @param properties the options for which the Java API has no setter
   */
  private static ColumnFamilyOptions common(Properties properties, long memtableBytes) {
    properties.setProperty("uncache_aggressiveness", Integer.toString(UNCACHE_AGGRESSIVENESS));
    ColumnFamilyOptions options = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties);
    Invariant.check(options != null, "this RocksDB version doesn't support %s", properties);
    return options
        .setWriteBufferSize(memtableBytes / 2)
        .setLevel0SlowdownWritesTrigger(STALL_FILES)
        .setLevel0StopWritesTrigger(STALL_FILES)
        .setArenaBlockSize(ARENA_BLOCK_BYTES)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setLevelCompactionDynamicLevelBytes(true);
  }

  /**
   * Indexes and filters are partitioned into small blocks. Whole ones grow with the number of rows in a file, and once
   * they exceed a shard of the cache, each lookup reads them again.
   */
  private static BlockBasedTableConfig tableFormat(Cache cache, Filter filter) {
    return TableFormat.pinned()
        .setBlockCache(cache)
        .setFilterPolicy(filter)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        .setPartitionFilters(true)
        .setCacheIndexAndFilterBlocks(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }
}
