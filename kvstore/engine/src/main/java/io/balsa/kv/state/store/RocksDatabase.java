package io.balsa.kv.state.store;

import io.balsa.kv.state.store.options.BaseLevel;
import io.balsa.kv.state.store.options.ColumnOptions;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.database.Database;
import io.balsa.raft.storage.rocksdb.database.NativeLibrary;
import io.balsa.raft.storage.rocksdb.database.PageCacheLoader;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The store's database, which has two column families. One contains the append-only table, to which rows are added in ascending
 * key order; its files are rewritten only to drop deleted rows. The other contains all other tables.
 */
final class RocksDatabase extends Database implements Prefetcher {
  private static final byte[] APPEND_ONLY = "growing".getBytes(StandardCharsets.US_ASCII);

  /**
   * The base-2 logarithm of the number of block cache shards. Each shard has its own lock, so several shards reduce
   * contention. But RocksDB 11.8.1 drops a block that is larger than its shard, and no statistic shows it: with the default of 64 shards,
   * a cache of 64 MiB never keeps the filter of a file with a million keys.
   */
  private static final int CACHE_SHARD_BITS = 2;

  /** The part of the block cache in which indexes, filters and blocks with several hits are safe from scans. */
  private static final double CACHE_PRIORITY_FRACTION = 0.5;

  /**
   * The number of RocksDB's background jobs: one flush and two compactions, so that a long compaction doesn't hold up that of
   * level 0, and with it all writes.
   */
  private static final int BACKGROUND_JOBS = 3;

  static {
    NativeLibrary.load();
  }

  private final CompletableFuture<Void> damaged;
  private final Cache cache;
  private final ColumnFamilies columns;
  private final RocksGarbage garbage;
  private final PageCacheLoader loader = new PageCacheLoader(this);
  private final BaseLevel baseLevel = new BaseLevel();
  private final AtomicLong unadjustedBytes = new AtomicLong();
  private final long memtableBytes;

  /**
   * @param create whether to create a missing database
   * @param damaged completed exceptionally when a read detects damage
   * @throws StorageException if the database is locked, missing or damaged
   */
  static RocksDatabase open(
      Path path, RocksSettings settings, boolean create, CompletableFuture<Void> damaged) {
    Cache cache =
        new LRUCache(settings.blockCacheBytes(), CACHE_SHARD_BITS, false, CACHE_PRIORITY_FRACTION);
    try {
      RocksDatabase opened = new RocksDatabase(path, settings, create, damaged, cache);
      opened.whenFreed(cache::close);
      opened.whenFreed(opened.loader::close);
      return opened;
    } catch (RuntimeException e) {
      cache.close();
      throw e;
    }
  }

  private RocksDatabase(
      Path path,
      RocksSettings settings,
      boolean create,
      CompletableFuture<Void> damaged,
      Cache cache) {
    super(
        path,
        create,
        new DBOptions()
            .setMaxOpenFiles(settings.openFilesMax())
            .setMaxBackgroundJobs(BACKGROUND_JOBS),
        families(settings.memtableBytes(), cache));
    this.damaged = damaged;
    this.cache = cache;
    this.memtableBytes = settings.memtableBytes();
    this.columns = new ColumnFamilies(column(0), column(1), settings);
    this.garbage = new RocksGarbage(this, columns);
  }

  private static List<ColumnFamilyDescriptor> families(long memtableBytes, Cache cache) {
    try (BloomFilter filter = new BloomFilter(10)) { // The options keep their own reference.
      return List.of(
          new ColumnFamilyDescriptor(
              RocksDB.DEFAULT_COLUMN_FAMILY, ColumnOptions.general(memtableBytes, cache, filter)),
          new ColumnFamilyDescriptor(
              APPEND_ONLY, ColumnOptions.appendOnly(memtableBytes, cache, filter)));
    }
  }

  /** Converts a read error to an exception, and completes {@link #damaged} if the error reveals damage. */
  StorageException readFailure(RocksDBException e) {
    StorageException failure = RocksFailures.of("can't read " + path(), e);
    DataCorruptionException.findIn(failure).ifPresent(damaged::completeExceptionally);
    return failure;
  }

  /** The column families. The caller must hold a reference. */
  ColumnFamilies columns() {
    return columns;
  }

  /** Returns the measurements of deleted rows. The caller must hold a reference to this database. */
  RocksGarbage garbage() {
    return garbage;
  }

  /** Starts to load the files into the page cache. The keys come first, because each write looks up its key on the apply thread. */
  void preload() {
    loader.preload(columns.general());
  }

  @Override
  public long nanoTime() {
    return loader.nanoTime();
  }

  @Override
  public void load(List<byte[]> keys) {
    loader.load(columns.appendOnly(), keys);
  }

  void write(StoreWrites writes) {
    try (WriteBatch batch = new WriteBatch()) {
      addRows(batch, writes);
      write(batch);
      if (unadjustedBytes.addAndGet(writes.bytes()) > memtableBytes) {
        adjustBaseLevel();
      }
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't write to " + path(), e);
    }
  }

  private void addRows(WriteBatch batch, StoreWrites writes) throws RocksDBException {
    for (Map.Entry<byte[], byte[]> row : writes.all().entrySet()) {
      ColumnFamilyHandle column = columns.of(row.getKey());
      if (StoreWrites.isDeletion(row.getValue())) {
        batch.delete(column, row.getKey());
      } else {
        batch.put(column, row.getKey(), row.getValue());
      }
    }
  }

  @Override
  public void flush() {
    super.flush();
    adjustBaseLevel();
  }

  /**
   * Resizes the {@link BaseLevel} if necessary. Also called between the flushes that the Raft node requests, because a few
   * entries can fill hundreds of memtables.
   */
  private void adjustBaseLevel() {
    unadjustedBytes.set(0);
    baseLevel.adjust(db(), columns.general());
  }

  /** Rewrites the files of the ranges to drop deleted rows. Blocks, and throws {@link NodeStoppedException} if cancelled. */
  void reclaim(List<RowRange> ranges) {
    flush();
    for (RowRange range : ranges) {
      for (ColumnFamilies.ColumnRange part : columns.split(range.fromKey(), range.toKey())) {
        reclaim(part.column(), new RowRange(part.fromKey(), part.toKey()));
      }
    }
  }

  long cacheBytes() {
    return cache.getUsage();
  }
}
