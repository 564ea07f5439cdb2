package io.balsa.kv.state.store;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An ordered store in RocksDB. The time to open the store doesn't depend on the number of rows.
 *
 * <p>{@link #restore} and {@link #close} are safe while other threads read. Each call and each snapshot retains the
 * database that it uses. A replaced or closed database is freed when the last reference to it is released.
 */
public final class RocksStore implements OrderedStore {
  public static final StoreFactory FACTORY = new Factory();

  private static final Logger LOG = LoggerFactory.getLogger(RocksStore.class);
  private static final long CLOSE_TIMEOUT_SECONDS = 10;

  private final StoreDirectory directory;
  private final RocksSettings settings;
  private final CompletableFuture<Void> damaged = new CompletableFuture<>();

  /** The active database; null after {@link #close}. */
  private volatile @Nullable RocksDatabase database;

  private RocksStore(StoreDirectory directory, RocksSettings settings) {
    this.directory = directory;
    this.settings = settings;
    RocksDatabase opened =
        RocksDatabase.open(directory.active(), settings, directory.isNew(), damaged);
    try {
      directory.markCreated();
    } catch (RuntimeException e) {
      opened.release();
      throw e;
    }
    this.database = opened;
  }

  /**
   * Opens the store in a directory. Creates the store if the directory contains none.
   *
   * @throws io.balsa.raft.model.StorageException if the directory is unusable, damaged, or in use
   */
  public static RocksStore open(Path dir, RocksSettings settings) {
    StoreDirectory directory = StoreDirectory.open(dir);
    try {
      return new RocksStore(directory, settings);
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private static final class Factory implements StoreFactory {
    @Override
    public OrderedStore open(Path dir, RocksSettings settings) {
      return RocksStore.open(dir, settings);
    }

    @Override
    public boolean exists(Path dir) {
      return StoreDirectory.exists(dir);
    }

    @Override
    public void create(Path dir, FilesWriter writer) throws IOException {
      try (StoreDirectory directory = StoreDirectory.open(dir)) {
        Files.createDirectory(directory.active());
        writer.writeFiles(Disk.ofSystem(), directory.active());
        directory.markCreated();
      }
    }
  }

  /** Returns the active database and adds a reference that the caller must release. */
  private RocksDatabase retainActive() {
    while (true) {
      RocksDatabase seen = database;
      if (seen == null) {
        throw new NodeStoppedException("the store is closed");
      }
      // tryRetain() fails only if restore() or close() has replaced the database after the field
      // was read.
      if (seen.tryRetain()) {
        return seen;
      }
    }
  }

  @Override
  public CompletableFuture<Void> damaged() {
    return damaged;
  }

  @Override
  public StoreSnapshot snapshot() {
    return new RocksStoreSnapshot(retainActive());
  }

  @Override
  public void write(StoreWrites writes) {
    RocksDatabase active = retainActive();
    try {
      active.write(writes);
    } finally {
      active.release();
    }
  }

  @Override
  public void flush() {
    RocksDatabase active = retainActive();
    try {
      active.flush();
    } finally {
      active.release();
    }
  }

  @Override
  public void reclaim() {
    RocksDatabase active = retainActive();
    try {
      active.reclaim();
    } finally {
      active.release();
    }
  }

  @Override
  public Snapshot capture() {
    return new RocksCheckpoint(checkpoint());
  }

  @Override
  public StoreBackup backup() {
    return new RocksCheckpoint(checkpoint());
  }

  private synchronized Path checkpoint() {
    RocksDatabase active = retainActive();
    try {
      active.flush();
      Path target = directory.nextCapture();
      active.checkpoint(target);
      Failpoints.at(KvFailpoint.CAPTURE_AFTER_CHECKPOINT);
      return target;
    } finally {
      active.release();
    }
  }

  @Override
  public synchronized void restore(DataInputStream snapshot, RestoreValidator validator)
      throws IOException {
    RocksDatabase replaced = retainActive();
    try {
      Path next = receive(snapshot);
      RocksDatabase incoming = RocksDatabase.open(next, settings, false, damaged);
      try {
        validate(incoming, validator);
        Failpoints.at(KvFailpoint.RESTORE_BEFORE_ACTIVATE);
        directory.activateNext();
        Failpoints.at(KvFailpoint.RESTORE_AFTER_ACTIVATE);
      } catch (IOException | RuntimeException e) {
        incoming.release();
        throw e;
      }
      database = incoming;
      replaced.whenFreed(() -> delete(replaced.path()));
      replaced.release();
    } finally {
      replaced.release();
    }
  }

  /** Writes a received snapshot to the directory of the next database. Deletes the files again if an error occurs. */
  private Path receive(DataInputStream snapshot) throws IOException {
    try {
      Path next = directory.prepareNext();
      RocksCheckpoint.receive(snapshot, next);
      return next;
    } catch (IOException e) {
      directory.deleteNext();
      if (StorageException.isShortage(e)) {
        throw new StorageException.Retryable("can't store a received snapshot: " + e, e);
      }
      throw e;
    }
  }

  private static void validate(RocksDatabase incoming, RestoreValidator validator) {
    StoreWrites corrections;
    incoming.tryRetain();
    try (StoreSnapshot rows = new RocksStoreSnapshot(incoming)) {
      corrections = validator.validate(rows);
    }
    if (!corrections.isEmpty()) {
      incoming.write(corrections);
      incoming.flush();
    }
  }

  private void delete(Path replaced) {
    if (database == null) {
      return; // The directory is no longer locked. The next start deletes the files.
    }
    try {
      FileTree.delete(replaced);
    } catch (IOException e) {
      LOG.warn("can't delete the replaced database {}; the next start tries again", replaced, e);
    }
  }

  @Override
  public long sizeBytes() {
    return withMemtables("rocksdb.total-sst-files-size");
  }

  @Override
  public long cacheBytes() {
    RocksDatabase active = retainActive();
    try {
      return active.cacheBytes();
    } finally {
      active.release();
    }
  }

  @Override
  public long liveBytes() {
    return withMemtables("rocksdb.estimate-live-data-size");
  }

  /** Adds the memtables to a size of the files. A flush between the two readings would hide rows, so it causes a retry. */
  private long withMemtables(String filesProperty) {
    RocksDatabase active = retainActive();
    try {
      while (true) {
        long files = active.property(filesProperty);
        long memtables = active.property("rocksdb.cur-size-all-mem-tables");
        if (files == active.property(filesProperty)) {
          return Math.max(1, files + memtables);
        }
      }
    } finally {
      active.release();
    }
  }

  @Override
  public synchronized void close() {
    RocksDatabase last = database;
    if (last == null) {
      return;
    }
    database = null;
    last.cancelReclaims();
    last.release();
    if (!last.awaitFreed(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      LOG.warn(
          "the database in {} is still in use after {} s; it will be closed when the last reader"
              + " has finished",
          last.path(),
          CLOSE_TIMEOUT_SECONDS);
    }
    directory.close();
  }
}
