package io.balsa.kv.state;

import io.balsa.kv.state.history.CompactionConfig;

/** Configurations with small sizes, so that tests reach the limits. */
final class StateConfigs {
  private StateConfigs() {}

  /** Returns the default configuration, except for the compaction and RocksDB. */
  static KvStateConfig of(CompactionConfig compaction, long memtableBytes, long blockCacheBytes) {
    KvStateConfig usual = KvStateConfig.DEFAULT;
    return new KvStateConfig(
        compaction,
        memtableBytes,
        blockCacheBytes,
        usual.rangeCacheBytes(),
        usual.segmentKeys(),
        usual.limits(),
        usual.openFilesMax(),
        usual.stores());
  }

  /** Returns a copy whose range cache holds only a few segments of about two keys. */
  static KvStateConfig withTinyRangeCache(KvStateConfig config) {
    return copy(config, 1 << 14, 2, config.limits());
  }

  static KvStateConfig withBatchBytes(KvStateConfig config, long bytes) {
    StateLimits old = config.limits();
    return copy(
        config,
        config.rangeCacheBytes(),
        config.segmentKeys(),
        new StateLimits(
            bytes,
            old.responseBytes(),
            old.versionSlots(),
            old.valueCacheBytes(),
            old.stateHashes()));
  }

  private static KvStateConfig copy(
      KvStateConfig config, long rangeCacheBytes, int segmentKeys, StateLimits limits) {
    return new KvStateConfig(
        config.compaction(),
        config.memtableBytes(),
        config.blockCacheBytes(),
        rangeCacheBytes,
        segmentKeys,
        limits,
        config.openFilesMax(),
        config.stores());
  }
}
