package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.InvalidConfigException;
import java.nio.file.Path;

/**
 * The settings of a {@link RocksLogStore}. Immutable.
 *
 * @param directory a directory that contains only the database
 * @param memtableBytes the size of each RocksDB memtable; up to three are in memory. Entries that are compacted before
 *     their memtable is flushed are never written to an SST file
 * @param blockCacheBytes the size of RocksDB's block cache. It can be small, because the host's entry cache contains
 *     recent entries
 */
public record RocksLogConfig(Path directory, long memtableBytes, long blockCacheBytes) {
  private static final long MIB = 1024 * 1024;
  private static final long MEMTABLE_BYTES_MIN = 64 * 1024;

  public RocksLogConfig {
    if (memtableBytes < MEMTABLE_BYTES_MIN) {
      throw new InvalidConfigException(
          "memtableBytes must be at least " + MEMTABLE_BYTES_MIN + ", but was " + memtableBytes);
    }
    if (blockCacheBytes < 0) {
      throw new InvalidConfigException(
          "blockCacheBytes must not be negative, but was " + blockCacheBytes);
    }
  }

  /** Returns the default settings. Buffers are small, because a log is rarely read. */
  public static RocksLogConfig at(Path directory) {
    return new RocksLogConfig(directory, 16 * MIB, 8 * MIB);
  }

  public RocksLogConfig withMemtableBytes(long value) {
    return new RocksLogConfig(directory, value, blockCacheBytes);
  }
}
