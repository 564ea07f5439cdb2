package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import io.balsa.raft.storage.rocksdb.database.ActiveDatabase;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Combines consecutive commands, their sessions and the applied index into one write. Holds its lock while commands run. */
final class StateWriter implements SessionRows {
  private final ActiveDatabase<StateDatabase> database;
  private final RocksMemory memory;

  /** The changes that aren't written yet. On a full disk, they wait here for the repeated call. */
  private @Nullable Rows pending;

  /** The background digest of all rows of the state from which the {@link WriteDigest} counts the writes. */
  private @Nullable ContentDigest scan;

  private EntryId applied = EntryId.ZERO;
  private boolean isCollecting;

  StateWriter(ActiveDatabase<StateDatabase> database, RocksMemory memory) {
    this.database = database;
    this.memory = memory;
  }

  synchronized void applyThrough(EntryId through, Consumer<Rows> commands) {
    applied = through;
    if (isCollecting) {
      commands.accept(rows());
    } else {
      atomically(() -> commands.accept(rows()));
    }
  }

  @Override
  public synchronized void atomically(Runnable task) {
    pending = pending == null ? new Rows(database.retain()) : pending;
    pending.moveToCurrentThread();
    isCollecting = true;
    long bytes;
    try {
      task.run();
      adoptScan(rows());
      bytes = rows().write(applied);
    } catch (StorageException.Retryable e) {
      throw e;
    } catch (RuntimeException e) {
      forgetScan();
      discard();
      throw e;
    } finally {
      isCollecting = false;
    }
    discard();
    memory.onWritten(bytes);
  }

  Rows rows() {
    return Objects.requireNonNull(pending, "no entry is being applied");
  }

  /** Returns the digest of all writes, including those of the current batch. Cancels the scan of the previous comparison. */
  synchronized long digestWrites() {
    if (scan != null) {
      scan.cancel();
    }
    try (Rows stored = new Rows(database.retain())) {
      Rows current = pending == null ? stored : pending;
      adoptScan(current);
      return current.digest().value();
    }
  }

  /** Captures all rows, including those of the current batch. Cancels the scan of the previous comparison. */
  synchronized ContentDigest captureContent() {
    forgetScan();
    ContentDigest captured = new ContentDigest(database.retain());
    scan = captured;
    if (pending != null) {
      captured.include(pending);
      pending.digest().moveBase();
    } else {
      try (Rows stored = new Rows(database.retain())) {
        stored.digest().moveBase();
        stored.write(stored.lastApplied());
      }
    }
    return captured;
  }

  private void adoptScan(Rows rows) {
    if (scan != null) {
      scan.value().ifPresent(rows.digest()::setBase);
    }
  }

  synchronized void forgetScan() {
    if (scan != null) {
      scan.cancel();
      scan = null;
    }
  }

  synchronized void checkIdle() {
    if (pending != null) {
      throw new IllegalStateException("a write is unfinished: open the state machine again");
    }
  }

  @Override
  public Optional<Bytes> get(int number) {
    try (Rows stored = new Rows(database.retain())) {
      return stored.get(Rows.SESSIONS, Bytes.ofLong(number));
    }
  }

  @Override
  public void put(int number, Bytes row) {
    rows().set(Rows.SESSIONS, Bytes.ofLong(number), row.toByteArray());
  }

  @Override
  public void delete(int number) {
    rows().set(Rows.SESSIONS, Bytes.ofLong(number), null);
  }

  private void discard() {
    if (pending != null) {
      pending.close();
      pending = null;
    }
  }

  synchronized void close() {
    forgetScan();
    discard();
    database.close();
  }
}
