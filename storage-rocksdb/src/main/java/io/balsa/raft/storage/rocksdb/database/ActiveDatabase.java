package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.log.RocksFailpoint;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database in a state machine's directory, which a snapshot can replace atomically. Thread-safe. The methods block, and throw a
 * {@link StorageException} if the directory is unusable, damaged, or in use.
 *
 * <p>{@link #restore} and {@link #close} are safe while other threads read: a replaced or closed database is freed when the last
 * reference to it is released. Calls after {@code close} throw a {@link NodeStoppedException}.
 */
public final class ActiveDatabase<D extends Database> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveDatabase.class);
  private static final long CLOSE_TIMEOUT_SECONDS = 10;

  private final StoreDirectory directory;
  private final Opener<D> opener;

  /** Null after {@link #close}. */
  private volatile @Nullable D database;

  /** Opens the first database, and each one that arrives in a snapshot. */
  public interface Opener<D> {
    D open(Path path, boolean create);
  }

  /** Locks the directory and opens its database. Creates both if they are new. */
  public ActiveDatabase(Path dir, Opener<D> opener) {
    this.opener = opener;
    this.directory = StoreDirectory.open(dir);
    try {
      this.database = opener.open(directory.active(), directory.isNew());
      directory.markCreated();
    } catch (RuntimeException e) {
      if (database != null) {
        database.release();
      }
      directory.close();
      throw e;
    }
  }

  /** Returns whether the directory contains a database, which may be incomplete. */
  public static boolean exists(Path dir) {
    return StoreDirectory.exists(dir);
  }

  /** Returns the directory of a store's active database, if it has a complete one. Takes no lock, and writes nothing. */
  public static Optional<Path> findActive(Path dir) {
    return StoreDirectory.findActive(Disk.ofSystem(), dir);
  }

  /** Throws a {@link NodeStoppedException} once {@link #close} has begun. */
  public void checkOpen() {
    if (database == null) {
      throw new NodeStoppedException("the store is closed");
    }
  }

  /** Returns the active database and adds a reference that the caller must release. */
  public D retain() {
    while (true) {
      checkOpen();
      D seen = database;
      // tryRetain() fails only if restore() or close() has replaced the database after the field
      // was read.
      if (seen != null && seen.tryRetain()) {
        return seen;
      }
    }
  }

  /** Calls the function with a reference to the active database. */
  public <T> T call(Function<D, T> function) {
    D active = retain();
    try {
      return function.apply(active);
    } finally {
      active.release();
    }
  }

  /** Runs the action with a reference to the active database. */
  public void run(Consumer<D> action) {
    D active = retain();
    try {
      action.accept(active);
    } finally {
      active.release();
    }
  }

  /** Returns the current files as a snapshot. */
  public Snapshot capture() {
    return Snapshot.ofFiles(checkpoint(), ChecksummedFiles::verify);
  }

  /** Flushes, and returns a directory with hard links to the database's files. The caller deletes it, or else the next start. */
  private synchronized Path checkpoint() {
    D active = retain();
    try {
      active.flush();
      Path target = directory.nextCapture();
      active.checkpoint(target);
      Failpoints.at(RocksFailpoint.CAPTURE_AFTER_CHECKPOINT);
      return target;
    } finally {
      active.release();
    }
  }

  /**
   * Durably replaces the database with a snapshot of {@link #capture}. A crash leaves either the old or the new database.
   *
   * @param prepare checks the new database before it becomes active, and throws to reject it. Must flush what it writes
   * @throws IOException if the snapshot is truncated or damaged; the old database remains active
   * @throws StorageException.Retryable if the disk is full; the old database remains active
   */
  public synchronized void restore(DataInputStream snapshot, Consumer<D> prepare)
      throws IOException {
    D replaced = retain();
    try {
      D incoming = receive(snapshot, prepare);
      try {
        Failpoints.at(RocksFailpoint.RESTORE_BEFORE_ACTIVATE);
        directory.activateNext();
        Failpoints.at(RocksFailpoint.RESTORE_AFTER_ACTIVATE);
      } catch (IOException | RuntimeException e) {
        incoming.release();
        throw e;
      }
      database = incoming;
      replaced.onReplaced();
      replaced.whenFreed(() -> delete(replaced.path()));
      replaced.release();
    } finally {
      replaced.release();
    }
  }

  /** Stores and opens a snapshot as the next database. Deletes the files again if an error occurs. */
  private D receive(DataInputStream snapshot, Consumer<D> prepare) throws IOException {
    D incoming = null;
    try {
      Path next = directory.prepareNext();
      Snapshot.restoreFiles(snapshot, next);
      incoming = opener.open(next, false);
      prepare.accept(incoming);
      return incoming;
    } catch (IOException | RuntimeException e) {
      if (incoming != null) {
        incoming.release();
      }
      directory.deleteNext();
      if (StorageException.isShortage(e)) {
        throw new StorageException.Retryable("can't store a received snapshot: " + e, e);
      }
      throw e;
    }
  }

  private void delete(Path replaced) {
    if (database == null) {
      return; // The directory is no longer locked. The next start deletes the files.
    }
    try {
      Disk.ofSystem().deleteAll(replaced);
    } catch (IOException e) {
      LOG.warn("can't delete the replaced database {}; the next start tries again", replaced, e);
    }
  }

  /** Waits up to ten seconds for readers, and unlocks the directory. Idempotent. */
  @Override
  public synchronized void close() {
    D last = database;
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
