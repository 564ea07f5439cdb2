package io.balsa.kv.state.store;

import io.balsa.kv.state.store.options.BaseLevel;
import io.balsa.kv.state.store.options.ColumnOptions;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.RocksFailures;
import io.balsa.raft.storage.rocksdb.UnreadableRecords;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB database with its native objects, which are freed when the last reference is released. The store,
 * each snapshot and each running call hold a reference.
 *
 * <p>RocksDB's write-ahead log is disabled, because the Raft log already serves that purpose. There are two column
 * families. One contains the append-only table, to which rows are added in ascending key order; its files are
 * rewritten only to drop deleted rows. The other contains all other tables. RocksDB flushes the memtables of both column families
 * atomically and in the order of the writes. After a crash, the database therefore contains a prefix of the write
 * batches.
 */
final class RocksDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(RocksDatabase.class);

  private static final byte[] APPEND_ONLY = "growing".getBytes(StandardCharsets.US_ASCII);

  /**
   * The base-2 logarithm of the number of block cache shards. Each shard has its own lock, so several shards reduce
   * contention. With more than four shards, however, a shard could be smaller than the filter or index of a large file,
   * which takes several megabytes and would then never be cached.
   */
  private static final int CACHE_SHARD_BITS = 2;

  /** The part of the block cache in which indexes, filters and blocks with several hits are safe from scans. */
  private static final double CACHE_PRIORITY_FRACTION = 0.5;

  static {
    RocksDB.loadLibrary();
  }

  private final RefCount refs = new RefCount();
  private final CountDownLatch freed = new CountDownLatch(1);
  private final Path path;
  private final CompletableFuture<Void> damaged;
  private final Cache cache;
  private final BloomFilter filter = new BloomFilter(10);
  private final DBOptions options;
  private final ColumnFamilyOptions generalOptions;
  private final ColumnFamilyOptions appendOnlyOptions;
  private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
  private final RocksDB db;
  private final ColumnFamilies columns;
  private final FileStore disk;
  private final BaseLevel baseLevel = new BaseLevel();
  private volatile Runnable afterFree = () -> {};

  // The following fields are guarded by `this`.
  private final List<CompactRangeOptions> runningReclaims = new ArrayList<>();
  private boolean reclaimsCancelled;

  /**
   * @param create whether to create a missing database
   * @param damaged completed exceptionally when a read detects damage
   * @throws StorageException if the database is locked, missing or damaged
   */
  static RocksDatabase open(
      Path path, RocksSettings settings, boolean create, CompletableFuture<Void> damaged) {
    UnreadableRecords.refuse(path);
    return new RocksDatabase(path, settings, create, damaged);
  }

  private RocksDatabase(
      Path path, RocksSettings settings, boolean create, CompletableFuture<Void> damaged) {
    this.path = path;
    this.damaged = damaged;
    this.disk = fileStoreOf(path.toAbsolutePath().resolveSibling("")); // `path` may not exist yet
    this.cache =
        new LRUCache(settings.blockCacheBytes(), CACHE_SHARD_BITS, false, CACHE_PRIORITY_FRACTION);
    this.options =
        new DBOptions()
            .setCreateIfMissing(create)
            .setCreateMissingColumnFamilies(create)
            .setAtomicFlush(true)
            .setMaxOpenFiles(settings.openFilesMax())
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setKeepLogFileNum(2);
    this.generalOptions = ColumnOptions.general(settings.memtableBytes(), cache, filter);
    this.appendOnlyOptions = ColumnOptions.appendOnly(settings.memtableBytes(), cache, filter);
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try {
      this.db =
          RocksDB.open(
              options,
              path.toString(),
              List.of(
                  new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, generalOptions),
                  new ColumnFamilyDescriptor(APPEND_ONLY, appendOnlyOptions)),
              handles);
    } catch (RocksDBException e) {
      closeOptions();
      throw openFailed(path, e);
    }
    this.columns = new ColumnFamilies(handles.get(0), handles.get(1), settings);
  }

  private static FileStore fileStoreOf(Path directory) {
    try {
      return Files.getFileStore(directory);
    } catch (IOException e) {
      throw new StorageException("can't determine the file system of " + directory + ": " + e, e);
    }
  }

  private static StorageException openFailed(Path path, RocksDBException e) {
    if (String.valueOf(e.getMessage()).contains("Column families not opened")) {
      return new StorageException(
          "the database in " + path + " was written by another version of Balsa", e);
    }
    return RocksFailures.ofRepeatable("can't open the database in " + path, e);
  }

  /** Adds a reference. Returns false if the database is already freed or being freed. */
  boolean tryRetain() {
    return refs.tryRetain();
  }

  /** Removes a reference, and frees the database if no reference remains. */
  void release() {
    if (refs.release()) {
      free();
    }
  }

  private void free() {
    columns.close();
    try {
      db.closeE();
    } catch (RocksDBException e) {
      LOG.warn(
          "can't close the database in {}; unflushed changes will be replayed from the Raft log at"
              + " the next start",
          path,
          e);
    }
    closeOptions();
    afterFree.run();
    freed.countDown();
  }

  /** Sets a task for the thread that releases the last reference. The caller must hold a reference. */
  void whenFreed(Runnable task) {
    afterFree = task;
  }

  private void closeOptions() {
    writeOptions.close();
    generalOptions.close();
    appendOnlyOptions.close();
    options.close();
    filter.close();
    cache.close();
  }

  /** Waits for the last reference to be released. Returns false on timeout. */
  boolean awaitFreed(long timeout, TimeUnit unit) {
    try {
      return freed.await(timeout, unit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  Path path() {
    return path;
  }

  /** Converts a read error to an exception, and completes {@link #damaged} if the error reveals damage. */
  StorageException readFailure(RocksDBException e) {
    StorageException failure = RocksFailures.of("can't read " + path, e);
    DataCorruptionException.findIn(failure).ifPresent(damaged::completeExceptionally);
    return failure;
  }

  /** The native database. The caller must hold a reference. */
  RocksDB db() {
    return db;
  }

  /** The column families. The caller must hold a reference. */
  ColumnFamilies columns() {
    return columns;
  }

  /**
   * @throws StorageException.Retryable if an earlier flush has failed because the disk was full. RocksDB accepts writes
   *     again within a few seconds after disk space has become available
   */
  void write(StoreWrites writes) {
    try (WriteBatch batch = new WriteBatch()) {
      addRows(batch, writes);
      db.write(writeOptions, batch);
    } catch (RocksDBException e) {
      // After a failed flush, RocksDB rejects writes before it changes anything.
      throw RocksFailures.ofRepeatable("can't write to " + path, e);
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

  /** @throws StorageException.Retryable if the disk is full; the memtables are then unchanged */
  void flush() {
    ensureSpaceForFlush();
    try (FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true)) {
      db.flush(flushOptions, columns.handles());
    } catch (RocksDBException e) {
      throw RocksFailures.ofRepeatable("can't flush " + path, e);
    }
    baseLevel.adjust(db, columns.general());
  }

  /**
   * Throws an exception if the disk has no room for the memtables. The flush isn't attempted, because RocksDB rejects
   * all writes after a failed flush, and deletes must remain possible on a full disk.
   */
  private void ensureSpaceForFlush() {
    long neededBytes = property("rocksdb.cur-size-all-mem-tables");
    long usableBytes;
    try {
      usableBytes = disk.getTotalSpace() > 0 ? disk.getUsableSpace() : Long.MAX_VALUE;
    } catch (IOException e) {
      return; // The flush itself reports the error if it persists.
    }
    if (usableBytes < neededBytes) {
      throw new StorageException.Retryable(
          String.format(
              "can't flush %s: No space left on device (%d bytes are free, %d are needed)",
              path, usableBytes, neededBytes));
    }
  }

  /** Rewrites all files to drop deleted rows. Blocks, and throws {@link NodeStoppedException} if cancelled. */
  void reclaim() {
    flush();
    try (CompactRangeOptions compactOptions =
        new CompactRangeOptions()
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
            .setExclusiveManualCompaction(false)) {
      register(compactOptions);
      try {
        for (ColumnFamilyHandle column : columns.handles()) {
          db.compactRange(column, null, null, compactOptions);
        }
      } finally {
        unregister(compactOptions);
      }
    } catch (RocksDBException e) {
      ensureNotCancelled();
      throw RocksFailures.ofRepeatable("can't reclaim space in " + path, e);
    }
  }

  private synchronized void register(CompactRangeOptions reclaim) {
    ensureNotCancelled();
    runningReclaims.add(reclaim);
  }

  /** Unregisters the options, so that they can be freed: {@link #cancelReclaims} no longer uses them. */
  private synchronized void unregister(CompactRangeOptions reclaim) {
    runningReclaims.remove(reclaim);
  }

  private synchronized void ensureNotCancelled() {
    if (reclaimsCancelled) {
      throw new NodeStoppedException("the store is closed");
    }
  }

  /** Cancels running reclaims and rejects further ones. */
  synchronized void cancelReclaims() {
    reclaimsCancelled = true;
    runningReclaims.forEach(reclaim -> reclaim.setCanceled(true));
  }

  void checkpoint(Path target) {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(target.toString());
    } catch (RocksDBException e) {
      throw RocksFailures.ofRepeatable("can't create a checkpoint of " + path, e);
    }
  }

  long cacheBytes() {
    return cache.getUsage();
  }

  long property(String name) {
    try {
      return db.getAggregatedLongProperty(name);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read a property of " + path, e);
    }
  }
}
