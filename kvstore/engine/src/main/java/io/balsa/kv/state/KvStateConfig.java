package io.balsa.kv.state;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.RocksSettings;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreFactory;
import java.nio.file.Path;

/**
 * The settings of the state machine. Immutable.
 *
 * @param memtableBytes the size of RocksDB's memtables. After a crash, up to this amount of data is replayed from the
 *     Raft log
 * @param rangeCacheBytes the size of the heap cache for range responses
 * @param segmentKeys the average number of keys in a segment of the range cache, a power of two
 * @param limits the sizes of the other caches and of a batch
 * @param openFilesMax the number of files that RocksDB may keep open; -1 for no limit
 */
public record KvStateConfig(
    CompactionConfig compaction,
    long memtableBytes,
    long blockCacheBytes,
    long rangeCacheBytes,
    int segmentKeys,
    StateLimits limits,
    int openFilesMax,
    StoreFactory stores) {
  /** The value of {@code openFilesMax} with which RocksDB keeps all files open. */
  public static final int UNLIMITED_OPEN_FILES = -1;

  private static final int SEGMENT_KEYS = 64;

  public static final KvStateConfig DEFAULT = of(MemoryPlan.DEFAULT, UNLIMITED_OPEN_FILES);

  public KvStateConfig {
    if (memtableBytes < 1 << 16 || blockCacheBytes < 1 << 16) {
      throw new IllegalArgumentException(
          "memtableBytes and blockCacheBytes must be at least 64 KiB each");
    }
    if (rangeCacheBytes < 0 || Integer.bitCount(segmentKeys) != 1) {
      throw new IllegalArgumentException(
          "rangeCacheBytes must not be negative, and segmentKeys must be a power of two");
    }
  }

  public static KvStateConfig of(MemoryPlan memory, int openFilesMax) {
    return new KvStateConfig(
        CompactionConfig.DEFAULT,
        memory.memtableBytes(),
        memory.blockCacheBytes(),
        memory.bytes(Part.RANGE_CACHE),
        SEGMENT_KEYS,
        StateLimits.of(memory),
        openFilesMax,
        RocksStore.FACTORY);
  }

  public KvStateConfig withCompaction(CompactionConfig newCompaction) {
    return new KvStateConfig(
        newCompaction,
        memtableBytes,
        blockCacheBytes,
        rangeCacheBytes,
        segmentKeys,
        limits,
        openFilesMax,
        stores);
  }

  /** Opens the store in a directory with these settings. Creates the store if the directory contains none. */
  public OrderedStore openStore(Path dir) {
    return stores.open(dir, storeSettings());
  }

  public RocksSettings storeSettings() {
    return new RocksSettings(memtableBytes, blockCacheBytes, Tables.LOG, openFilesMax);
  }
}
