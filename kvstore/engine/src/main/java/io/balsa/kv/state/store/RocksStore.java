package io.balsa.kv.state.store;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.database.ActiveDatabase;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An ordered store in RocksDB. The time to open the store doesn't depend on the number of rows.
 */
public final class RocksStore implements OrderedStore {
  public static final StoreFactory FACTORY = new Factory();

  private final CompletableFuture<Void> damaged = new CompletableFuture<>();
  private final ActiveDatabase<RocksDatabase> database;

  private RocksStore(Path dir, RocksSettings settings) {
    database =
        new ActiveDatabase<>(
            dir, (path, create) -> RocksDatabase.open(path, settings, create, damaged));
  }

  /**
   * Opens the store in a directory. Creates the store if the directory contains none.
   *
   * @throws io.balsa.raft.model.StorageException if the directory is unusable, damaged, or in use
   */
  public static RocksStore open(Path dir, RocksSettings settings) {
    return new RocksStore(dir, settings);
  }

  private static final class Factory implements StoreFactory {
    @Override
    public OrderedStore open(Path dir, RocksSettings settings) {
      return RocksStore.open(dir, settings);
    }

    @Override
    public boolean exists(Path dir) {
      return ActiveDatabase.exists(dir);
    }
  }

  @Override
  public CompletableFuture<Void> damaged() {
    return damaged;
  }

  @Override
  public void checkFiles() {
    try {
      database.run(RocksDatabase::checkFiles);
    } catch (DataCorruptionException e) {
      damaged.completeExceptionally(e);
    }
  }

  @Override
  public void preload() {
    database.run(RocksDatabase::preload);
  }

  @Override
  public StoreSnapshot snapshot() {
    return new RocksStoreSnapshot(database.retain());
  }

  @Override
  public void write(StoreWrites writes) {
    database.run(active -> active.write(writes));
  }

  @Override
  public void flush() {
    database.run(RocksDatabase::flush);
  }

  @Override
  public void reclaim(List<RowRange> ranges) {
    database.run(active -> active.reclaim(ranges));
  }

  @Override
  public List<RowRange> takeTombstoneRanges() {
    return database.call(active -> active.garbage().takeTombstoneRanges());
  }

  @Override
  public Snapshot capture() {
    return database.capture();
  }

  @Override
  public void restore(DataInputStream snapshot, RestoreValidator validator) throws IOException {
    database.restore(snapshot, incoming -> validate(incoming, validator));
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

  @Override
  public long sizeBytes() {
    return database.call(active ->
        Math.max(
            1,
            active.property("rocksdb.cur-size-all-mem-tables")
                + active.property("rocksdb.total-sst-files-size")));
  }

  @Override
  public long cacheBytes() {
    return database.call(RocksDatabase::cacheBytes);
  }

  @Override
  public long keyBytes(List<RowRange> ranges) {
    return database.call(active -> active.garbage().keyBytes(ranges));
  }

  @Override
  public long appendOnlyBytes() {
    return database.call(active -> active.garbage().appendOnlyBytes());
  }

  @Override
  public void close() {
    database.close();
  }
}
