package io.balsa.kv.state;

import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.RocksSettings;

/**
 * The settings of the state machine. Immutable.
 *
 * @param backgroundCompaction whether a background thread removes compacted history. If false, as in simulations,
 *     {@link KvStateMachine#compactStep} must be called instead
 * @param memtableBytes the size of RocksDB's memtables. After a crash, up to this amount of data is replayed from the
 *     Raft log
 * @param valueCacheBytes the size of the off-heap cache for the values that clients or watchers need
 * @param rangeCacheBytes the size of the heap cache for range responses
 * @param segmentKeys the average number of keys in a segment of the range cache, a power of two
 */
public record KvStateConfig(
    boolean backgroundCompaction,
    CompactionConfig compaction,
    long memtableBytes,
    long blockCacheBytes,
    long valueCacheBytes,
    long rangeCacheBytes,
    int segmentKeys) {
  private static final int HEAP_FRACTION = 8;
  private static final int SEGMENT_KEYS = 64;

  private static final long MEMTABLE_BYTES_MAX = 16L << 20;
  private static final long BLOCK_CACHE_BYTES_MAX = 128L << 20;

  /** The memory of RocksDB shrinks with the heap, so that a member with a small heap fits into a small container. */
  public static final KvStateConfig DEFAULT = forHeap(Runtime.getRuntime().maxMemory());

  /** Creates a configuration whose caches for values and ranges grow with the maximum heap size. */
  public KvStateConfig(
      boolean backgroundCompaction,
      CompactionConfig compaction,
      long memtableBytes,
      long blockCacheBytes) {
    this(
        backgroundCompaction,
        compaction,
        memtableBytes,
        blockCacheBytes,
        valueCacheBytes(Runtime.getRuntime().maxMemory()),
        Runtime.getRuntime().maxMemory() / HEAP_FRACTION,
        SEGMENT_KEYS);
  }

  public KvStateConfig {
    if (memtableBytes < 1 << 16 || blockCacheBytes < 1 << 16) {
      throw new IllegalArgumentException(
          "memtableBytes and blockCacheBytes must be at least 64 KiB each");
    }
    if (valueCacheBytes < 0 || rangeCacheBytes < 0 || Integer.bitCount(segmentKeys) != 1) {
      throw new IllegalArgumentException(
          "the sizes of caches must not be negative, and segmentKeys must be a power of two");
    }
  }

  /** The smallest container, which has a heap of 32 MiB, has hardly any memory to spare. */
  private static long valueCacheBytes(long heapBytes) {
    return Math.max(1 << 20, (heapBytes - (32 << 20)) / 5);
  }

  static KvStateConfig forHeap(long heapBytes) {
    return new KvStateConfig(
        true,
        CompactionConfig.DEFAULT,
        Math.min(MEMTABLE_BYTES_MAX, heapBytes / 16),
        Math.min(BLOCK_CACHE_BYTES_MAX, heapBytes / 3));
  }

  public KvStateConfig withoutBackgroundCompaction() {
    return new KvStateConfig(
        false,
        compaction,
        memtableBytes,
        blockCacheBytes,
        valueCacheBytes,
        rangeCacheBytes,
        segmentKeys);
  }

  public KvStateConfig withCompaction(CompactionConfig newCompaction) {
    return new KvStateConfig(
        backgroundCompaction,
        newCompaction,
        memtableBytes,
        blockCacheBytes,
        valueCacheBytes,
        rangeCacheBytes,
        segmentKeys);
  }

  public KvStateConfig withRangeCache(long bytes, int keysPerSegment) {
    return new KvStateConfig(
        backgroundCompaction,
        compaction,
        memtableBytes,
        blockCacheBytes,
        valueCacheBytes,
        bytes,
        keysPerSegment);
  }

  RocksSettings storeSettings() {
    return new RocksSettings(memtableBytes, blockCacheBytes, Tables.LOG);
  }
}
