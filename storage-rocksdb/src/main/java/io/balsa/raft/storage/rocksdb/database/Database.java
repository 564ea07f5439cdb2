package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.PrivateFiles;
import io.balsa.raft.storage.rocksdb.log.LiveFiles;
import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import io.balsa.raft.storage.rocksdb.log.UnreadableRecords;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.rocksdb.AbstractWriteBatch;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBatchWithIndex;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB database, which is freed when the last reference is released. Each reader and each running call must hold a
 * reference, because a call of a freed database crashes the process. Thread-safe.
 *
 * <p>RocksDB's write-ahead log is disabled, because the Raft log already serves that purpose. RocksDB flushes all column families
 * atomically and in the order of the writes. After a crash, the database therefore contains a prefix of the write batches.
 */
public class Database {
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);

  // Size limits for RocksDB's info log and MANIFEST. By default, the info log grows without a
  // limit, and the MANIFEST up to 1 GiB.
  private static final long INFO_LOG_BYTES_MAX = 1 << 20;

  /**
   * In RocksDB 11.8.1, this is only the lower bound of the limit, which rises to six times the size of a new MANIFEST
   * ({@code max_manifest_space_amp_pct}, which has no setter in Java). A MANIFEST holds two keys of each file, so long keys enlarge it.
   */
  private static final long MANIFEST_BYTES_MAX = 4 << 20;

  private final RefCount refs = new RefCount();
  private final CountDownLatch freed = new CountDownLatch(1);
  private final List<Runnable> afterFree = new CopyOnWriteArrayList<>();
  private final Path path;
  private final DBOptions options;
  private final List<ColumnFamilyDescriptor> families;
  private final List<ColumnFamilyHandle> handles = new ArrayList<>();
  private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);

  /**
   * The directory whose free space is measured. Not a {@code FileStore}, which needs a mount point above the directory; a chroot
   * may have none.
   */
  private final File disk;

  private final RocksDB db;
  private final LiveFiles liveFiles;
  private final Map<ColumnFamilyHandle, FileTotals> fileTotals = new ConcurrentHashMap<>();

  private volatile boolean isReplaced;

  // The options of the running manual compactions, through which they can be cancelled. Guarded by
  // this object.
  private final List<CompactRangeOptions> runningReclaims = new ArrayList<>();
  private boolean reclaimsCancelled;

  /**
   * Opens a database with one reference. Takes ownership of all options, also if it fails.
   *
   * @param create whether to create a missing database
   * @throws StorageException if the database is locked, missing or damaged
   */
  public Database(
      Path path, boolean create, DBOptions options, List<ColumnFamilyDescriptor> families) {
    this.path = path;
    this.families = families;
    this.options =
        options
            .setCreateIfMissing(create)
            .setCreateMissingColumnFamilies(create)
            .setAtomicFlush(true)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setMaxLogFileSize(INFO_LOG_BYTES_MAX)
            .setMaxManifestFileSize(MANIFEST_BYTES_MAX)
            .setKeepLogFileNum(2);
    try {
      UnreadableRecords.refuse(path);
      this.disk = path.toAbsolutePath().resolveSibling("").toFile();
      this.db = RocksDB.open(options, path.toString(), families, handles);
      this.liveFiles = new LiveFiles(db);
    } catch (RocksDBException e) {
      closeOptions();
      throw openFailed(path, e);
    } catch (RuntimeException e) {
      closeOptions();
      throw e;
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
  public final boolean tryRetain() {
    return refs.tryRetain();
  }

  /** Removes a reference, and frees the database if no reference remains. */
  public final void release() {
    if (refs.release()) {
      free();
    }
  }

  private void free() {
    handles.forEach(ColumnFamilyHandle::close);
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
    afterFree.forEach(Runnable::run);
    freed.countDown();
  }

  /** Adds a task for the thread that releases the last reference. The caller must hold a reference. */
  public final void whenFreed(Runnable task) {
    afterFree.add(task);
  }

  private void closeOptions() {
    writeOptions.close();
    families.forEach(family -> family.getOptions().close());
    options.close();
  }

  /**
   * Rewrites the files of a range to drop its deleted rows; call {@link #flush} first. Blocks, while reads and writes continue.
   *
   * @throws NodeStoppedException if the database is being closed. If a snapshot replaces it, the call just returns early
   */
  public final void reclaim(ColumnFamilyHandle column, RowRange range) {
    try (CompactRangeOptions compaction =
        new CompactRangeOptions()
            .setBottommostLevelCompaction(
                CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
            .setExclusiveManualCompaction(false)) {
      register(compaction);
      try {
        db.compactRange(column, range.fromKey(), range.toKey(), compaction);
      } finally {
        unregister(compaction);
      }
    } catch (RocksDBException e) {
      ensureNotCancelled();
      if (!isReplaced) {
        throw RocksFailures.ofRepeatable("can't reclaim space in " + path, e);
      }
    }
  }

  private synchronized void register(CompactRangeOptions reclaim) {
    ensureNotCancelled();
    runningReclaims.add(reclaim);
    reclaim.setCanceled(isReplaced);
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

  /** Ends all manual compactions of {@link #reclaim} without an error, because the files are about to be deleted. */
  synchronized void onReplaced() {
    isReplaced = true;
    runningReclaims.forEach(reclaim -> reclaim.setCanceled(true));
  }

  /** Cancels the running manual compactions of {@link #reclaim}, and rejects further ones. */
  synchronized void cancelReclaims() {
    reclaimsCancelled = true;
    runningReclaims.forEach(reclaim -> reclaim.setCanceled(true));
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

  public final Path path() {
    return path;
  }

  /** The native database. */
  public final RocksDB db() {
    return db;
  }

  /** Returns the column family at this position of the constructor's list. */
  public final ColumnFamilyHandle column(int position) {
    return handles.get(position);
  }

  /**
   * Writes atomically.
   *
   * @throws StorageException.Retryable if an earlier flush has failed because the disk was full. RocksDB accepts writes
   *     again within a few seconds after disk space has become available
   */
  public final void write(AbstractWriteBatch batch) {
    try {
      if (batch instanceof WriteBatchWithIndex indexed) {
        db.write(writeOptions, indexed);
      } else {
        db.write(writeOptions, (WriteBatch) batch);
      }
    } catch (RocksDBException e) {
      // After a failed flush, RocksDB rejects writes before it changes anything.
      throw RocksFailures.ofRepeatable("can't write to " + path, e);
    }
  }

  /** Throws a {@link io.balsa.raft.model.DataCorruptionException} if a file was deleted, or the directory replaced. */
  public final void checkFiles() {
    liveFiles.check();
  }

  /**
   * Makes all completed writes durable.
   *
   * @throws StorageException.Retryable if the disk is full; the memtables are then unchanged
   */
  public void flush() {
    checkFiles(); // The caller is about to delete the log, which could restore the rows.
    ensureSpaceForFlush();
    try (FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true)) {
      db.flush(flushOptions, handles);
    } catch (RocksDBException e) {
      throw RocksFailures.ofRepeatable("can't flush " + path, e);
    }
  }

  /**
   * Throws an exception if the disk has no room for the memtables. The flush isn't attempted, because RocksDB rejects
   * all writes after a failed flush, and deletes must remain possible on a full disk.
   */
  private void ensureSpaceForFlush() {
    long neededBytes = property("rocksdb.cur-size-all-mem-tables");
    long usableBytes = usableBytes();
    if (usableBytes < neededBytes) {
      throw new StorageException.Retryable(
          String.format(
              "can't flush %s: No space left on device (%d bytes are free, %d are needed)",
              path, usableBytes, neededBytes));
    }
  }

  /** Returns the free space of the volume, or the largest number if it is unknown. */
  protected final long usableBytes() {
    return disk.getTotalSpace() > 0 ? disk.getUsableSpace() : Long.MAX_VALUE;
  }

  /** Creates a checkpoint. RocksDB creates its directory for all users, so that happens inside a private one. */
  void checkpoint(Path target) {
    String failure = "can't create a checkpoint of " + path;
    Path staging = target.resolveSibling(target.getFileName() + ".tmp");
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      Path files = PrivateFiles.createDirectories(staging).resolve("files");
      try {
        checkpoint.createCheckpoint(files.toString());
        PrivateFiles.restrict(files);
        Files.move(files, target);
      } finally {
        Disk.ofSystem().deleteAll(staging);
      }
    } catch (RocksDBException e) {
      throw RocksFailures.ofRepeatable(failure, e);
    } catch (IOException e) {
      throw StorageException.isShortage(e)
          ? new StorageException.Retryable(failure + ": " + e, e)
          : new StorageException(failure + ": " + e, e);
    }
  }

  /**
   * Returns the summed statistics of a column family's SST files. May read each file, but only if the files have changed since
   * the last call.
   */
  public final FileTotals fileTotals(ColumnFamilyHandle column) {
    try {
      long version = db.getLongProperty(column, "rocksdb.current-super-version-number");
      FileTotals totals = fileTotals.get(column);
      if (totals == null || totals.version() != version) {
        totals = FileTotals.read(db, column, version);
        fileTotals.put(column, totals);
      }
      return totals;
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read the properties of the files in " + path, e);
    }
  }

  /** Returns the sum of a numeric property of all column families. */
  public final long property(String name) {
    try {
      return db.getAggregatedLongProperty(name);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read a property of " + path, e);
    }
  }
}
