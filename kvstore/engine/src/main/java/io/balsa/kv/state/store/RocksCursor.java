package io.balsa.kv.state.store;

import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.raft.storage.rocksdb.database.Tombstones;
import java.util.Arrays;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** A bounded RocksDB iterator. Owns a reference to its snapshot until it is closed. Not thread-safe. */
final class RocksCursor implements StoreCursor {
  /** What a cursor does with a block that isn't in the block cache. */
  enum Caching {
    FILL,
    BYPASS,
    MEMORY_ONLY
  }

  private final RocksStoreSnapshot snapshot;
  private final ColumnFamilies.ColumnRange range;
  private final Direction direction;
  private final Slice lower;
  private final Slice upper;
  private final ReadOptions options;
  private final RocksIterator rows;

  private final Thread opener = Thread.currentThread();
  private final long skippedBefore;
  private long steps;
  private boolean started;
  private boolean closed;

  RocksCursor(
      RocksStoreSnapshot snapshot,
      ColumnFamilies.ColumnRange range,
      Direction direction,
      Caching caching) {
    this.snapshot = snapshot;
    this.range = range;
    this.direction = direction;
    this.lower = new Slice(range.fromKey());
    this.upper = new Slice(range.toKey());
    this.options =
        new ReadOptions()
            .setSnapshot(snapshot.snapshot())
            .setFillCache(caching != Caching.BYPASS)
            .setReadTier(
                caching == Caching.MEMORY_ONLY ? ReadTier.BLOCK_CACHE_TIER : ReadTier.READ_ALL_TIER)
            .setIterateLowerBound(lower)
            .setIterateUpperBound(upper);
    this.skippedBefore = Tombstones.skippedByThread(snapshot.database());
    this.rows = snapshot.database().db().newIterator(range.column(), options);
  }

  @Override
  public boolean next() {
    ensureOpen();
    steps++;
    boolean up = direction == Direction.UP;
    if (!started) {
      started = true;
      if (up) {
        rows.seek(range.fromKey());
      } else {
        rows.seekToLast();
      }
    } else if (up) {
      rows.next();
    } else {
      rows.prev();
    }
    return rows.isValid() || checkEnd();
  }

  /** Returns false at the end of the range, and throws if the iterator stopped because of a read failure. */
  private boolean checkEnd() {
    try {
      rows.status();
      return false;
    } catch (RocksDBException e) {
      throw snapshot.failure(e);
    }
  }

  @Override
  public byte[] key() {
    ensureOpen();
    return rows.key();
  }

  @Override
  public byte[] value() {
    ensureOpen();
    return rows.value();
  }

  @Override
  public byte[] valuePrefix(int bytesMax) {
    ensureOpen();
    byte[] start = new byte[bytesMax];
    int valueBytes = rows.value(start);
    return valueBytes < bytesMax ? Arrays.copyOf(start, valueBytes) : start;
  }

  /** Returns the total size of the values with these ascending keys. Must be the only use of a cursor that moves up. */
  long valueBytes(Iterable<byte[]> keys) {
    long bytes = 0;
    byte[] none = new byte[0];
    byte[] current = none;
    for (byte[] key : keys) {
      // Seek only forwards. Seeking a missing row steps over tombstones, and going back would step
      // over them again.
      if (Arrays.compareUnsigned(current, key) < 0) {
        rows.seek(key);
        if (!rows.isValid() && !checkEnd()) {
          break;
        }
        current = rows.key();
      }
      bytes += Arrays.equals(current, key) ? rows.value(none) : 0;
    }
    return bytes;
  }

  private void ensureOpen() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (Thread.currentThread() == opener) {
      long skipped = Tombstones.skippedByThread(snapshot.database()) - skippedBefore;
      snapshot.database().garbage().onScanned(range, steps, skipped);
    }
    rows.close();
    options.close();
    lower.close();
    upper.close();
    snapshot.close();
  }
}
