package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.storage.rocksdb.database.Database;
import io.balsa.raft.storage.rocksdb.database.NativeLibrary;
import io.balsa.raft.storage.rocksdb.database.TableFormat;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Native memory that any number of state machines share. One half caches blocks, indexes and filters; the other half holds
 * unflushed writes. The memory is allocated on demand, and the cache lives as long as the process. Thread-safe.
 */
public final class RocksMemory {
  private static final Logger LOG = LoggerFactory.getLogger(RocksMemory.class);
  private static final long FILE_BYTES = 16 << 20;

  static {
    NativeLibrary.load();
  }

  /** The 512 MiB of all state machines that aren't given other memory. */
  public static final RocksMemory DEFAULT = new RocksMemory(512L << 20);

  private final Cache cache;
  private final BloomFilter filter = new BloomFilter(10);
  private final long memtableBytesMax;
  private final Set<Database> databases = ConcurrentHashMap.newKeySet();
  private final AtomicLong uncheckedBytes = new AtomicLong();

  /** @throws InvalidConfigException if the size is below 4 MiB */
  public RocksMemory(long bytes) {
    if (bytes < (4 << 20)) {
      throw new InvalidConfigException("RocksMemory needs at least 4 MiB, but got " + bytes + " B");
    }
    // The cache has only four shards, so that the filter of a file fits into one shard. Scans can
    // evict only half of each shard.
    this.cache = new LRUCache(bytes / 2, 2, false, 0.5);
    this.memtableBytesMax = bytes / 2;
  }

  /** Returns the bytes that the cache and the unflushed writes occupy. */
  public long usedBytes() {
    return cache.getUsage() + databases.stream().mapToLong(RocksMemory::memtableBytes).sum();
  }

  StateDatabase open(Path path, boolean create) {
    // Avoids two costly defaults: each database would start 16 threads when it opens, and reserve 4
    // MiB on disk.
    DBOptions options =
        new DBOptions()
            .setMaxOpenFiles(256)
            .setMaxBackgroundJobs(8)
            .setMaxFileOpeningThreads(1)
            .setAllowFAllocate(false);
    ColumnFamilyOptions family =
        new ColumnFamilyOptions()
            .setWriteBufferSize(FILE_BYTES)
            .setArenaBlockSize(32 << 10)
            .setTargetFileSizeBase(FILE_BYTES)
            .setMaxCompactionBytes(StateDatabase.STEP_BYTES_MAX)
            .setMaxBytesForLevelBase(4 * FILE_BYTES)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setTableFormatConfig(
                TableFormat.pinned()
                    .setBlockCache(cache)
                    .setFilterPolicy(filter)
                    .setCacheIndexAndFilterBlocks(true));
    var families = List.of(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, family));
    StateDatabase database = new StateDatabase(path, create, options, families);
    databases.add(database);
    database.whenFreed(() -> databases.remove(database));
    return database;
  }

  /**
   * Flushes the largest memtables when all of them together exceed three quarters of their limit. The flush runs in the
   * background, but blocks the writer near the limit. RocksDB's WriteBufferManager isn't used, because it flushes only the
   * database that is being written, so idle groups would keep its memory.
   */
  void onWritten(long bytes) {
    long step = memtableBytesMax / 16;
    if (uncheckedBytes.addAndGet(bytes) < step) {
      return;
    }
    uncheckedBytes.set(0);
    List<Map.Entry<Database, Long>> sizes =
        databases.stream()
            .map(database -> Map.entry(database, memtableBytes(database)))
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .toList();
    long total = sizes.stream().mapToLong(Map.Entry::getValue).sum();
    for (int i = 0; total > memtableBytesMax / 4 * 3; i++) {
      flush(sizes.get(i).getKey(), total > memtableBytesMax - step);
      total -= sizes.get(i).getValue();
    }
  }

  private static long memtableBytes(Database database) {
    if (!database.tryRetain()) {
      return 0;
    }
    try {
      return database.property("rocksdb.cur-size-all-mem-tables");
    } finally {
      database.release();
    }
  }

  private static void flush(Database database, boolean waits) {
    if (database.tryRetain()) {
      try (FlushOptions options = new FlushOptions().setWaitForFlush(waits)) {
        database.db().flush(options);
      } catch (RocksDBException e) {
        LOG.debug("can't flush {}; its next write reports the failure", database.path(), e);
      } finally {
        database.release();
      }
    }
  }
}
