package io.balsa.kv.state.store;

import io.balsa.kv.state.store.RocksCursor.Caching;
import io.balsa.raft.storage.rocksdb.database.RefCount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Holder;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/** A RocksDB snapshot that keeps its database open. A snapshot isn't freed while a native call reads it. */
final class RocksStoreSnapshot implements StoreSnapshot {
  private final RocksDatabase database;
  private final RefCount refs = new RefCount();
  private final Snapshot snapshot;
  private final ReadOptions options;

  /**
   * The options for reads that must not use the disk. Created on demand, because most snapshots are replaced before a client
   * reads them.
   */
  private volatile @Nullable ReadOptions memoryOptions;

  /** Creates a snapshot. Takes ownership of the caller's reference to the database. */
  RocksStoreSnapshot(RocksDatabase database) {
    this.database = database;
    this.snapshot = database.db().getSnapshot();
    this.options = new ReadOptions().setSnapshot(snapshot);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return get(key, options);
  }

  @Override
  public byte @Nullable [] uncachedGet(byte[] key) {
    try (ReadOptions uncached = new ReadOptions().setSnapshot(snapshot).setFillCache(false)) {
      return get(key, uncached);
    }
  }

  private byte @Nullable [] get(byte[] key, ReadOptions readOptions) {
    retain();
    try {
      return database.db().get(database.columns().of(key), readOptions, key);
    } catch (RocksDBException e) {
      throw failure(e);
    } finally {
      close();
    }
  }

  /** Sums the sizes with an iterator, which reads a block once for neighbouring rows. Separate lookups would each read it again. */
  @Override
  public long valueBytes(SortedMap<byte[], ?> rows) {
    if (rows.isEmpty()) {
      return 0;
    }
    byte[] end = Arrays.copyOf(rows.lastKey(), rows.lastKey().length + 1);
    long bytes = 0;
    for (ColumnFamilies.ColumnRange range : database.columns().split(rows.firstKey(), end)) {
      retain();
      try (RocksCursor cursor = new RocksCursor(this, range, Direction.UP, Caching.BYPASS)) {
        bytes += cursor.valueBytes(rows.keySet());
      }
    }
    return bytes;
  }

  RuntimeException failure(RocksDBException e) {
    Status status = e.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete
        ? new DiskReadException()
        : database.readFailure(e);
  }

  @Override
  public byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
    return getValuePrefix(key, bytesMax, options);
  }

  private byte @Nullable [] getValuePrefix(byte[] key, int bytesMax, ReadOptions readOptions) {
    retain();
    try {
      byte[] start = new byte[bytesMax];
      int size = database.db().get(database.columns().of(key), readOptions, key, start);
      return size == RocksDB.NOT_FOUND ? null : Arrays.copyOf(start, Math.min(size, bytesMax));
    } catch (RocksDBException e) {
      throw failure(e);
    } finally {
      close();
    }
  }

  @Override
  public OrderedReader inMemory() {
    ReadOptions existing = memoryOptions;
    return new MemoryReader(existing == null ? createMemoryOptions() : existing);
  }

  @Override
  public Prefetcher prefetcher() {
    return database;
  }

  private synchronized ReadOptions createMemoryOptions() {
    ReadOptions created = memoryOptions;
    if (created == null) {
      created = new ReadOptions().setSnapshot(snapshot).setReadTier(ReadTier.BLOCK_CACHE_TIER);
      memoryOptions = created;
    }
    return created;
  }

  /** Reads rows from the memtables and the block cache. */
  private final class MemoryReader implements OrderedReader {
    private final ReadOptions readOptions;

    MemoryReader(ReadOptions readOptions) {
      this.readOptions = readOptions;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      ColumnFamilies columns = database.columns();
      return columns.of(key) == columns.appendOnly()
          ? getRarelyCached(key)
          : RocksStoreSnapshot.this.get(key, readOptions);
    }

    /**
     * Reads a row that is unlikely to be in memory. This is a microsecond slower than a plain read, but needs no native exception
     * to report a cache miss.
     */
    private byte @Nullable [] getRarelyCached(byte[] key) {
      Holder<byte[]> value = new Holder<>();
      retain();
      try {
        if (!database.db().keyMayExist(database.columns().of(key), readOptions, key, value)) {
          return null;
        }
      } finally {
        close();
      }
      byte[] found = value.getValue();
      if (found == null || found.length == 0) {
        throw new DiskReadException();
      }
      return found;
    }

    @Override
    public byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
      return RocksStoreSnapshot.this.getValuePrefix(key, bytesMax, readOptions);
    }

    @Override
    public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
      return RocksStoreSnapshot.this.cursor(fromKey, toKey, direction, Caching.MEMORY_ONLY);
    }
  }

  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    return cursor(fromKey, toKey, direction, Caching.FILL);
  }

  @Override
  public StoreCursor uncachedCursor(byte[] fromKey, byte[] toKey) {
    return cursor(fromKey, toKey, Direction.UP, Caching.BYPASS);
  }

  private StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction, Caching caching) {
    if (Arrays.compareUnsigned(fromKey, toKey) >= 0) {
      return new CursorChain(List.of());
    }
    List<ColumnFamilies.ColumnRange> ranges = database.columns().split(fromKey, toKey);
    if (ranges.size() == 1) {
      return cursor(ranges.get(0), direction, caching);
    }
    List<StoreCursor> cursors = new ArrayList<>();
    ranges.forEach(range -> cursors.add(cursor(range, direction, caching)));
    if (direction == Direction.DOWN) {
      Collections.reverse(cursors);
    }
    return new CursorChain(cursors);
  }

  private StoreCursor cursor(
      ColumnFamilies.ColumnRange range, Direction direction, Caching caching) {
    retain();
    return new RocksCursor(this, range, direction, caching);
  }

  private void retain() {
    if (!refs.tryRetain()) {
      throw new IllegalStateException("the snapshot is released");
    }
  }

  RocksDatabase database() {
    return database;
  }

  Snapshot snapshot() {
    return snapshot;
  }

  @Override
  public boolean tryRetain() {
    return refs.tryRetain();
  }

  @Override
  public void close() {
    if (refs.release()) {
      options.close();
      ReadOptions created = memoryOptions;
      if (created != null) {
        created.close();
      }
      database.db().releaseSnapshot(snapshot);
      database.release();
    }
  }
}
