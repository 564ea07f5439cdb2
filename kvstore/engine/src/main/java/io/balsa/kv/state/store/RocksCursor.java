package io.balsa.kv.state.store;

import io.balsa.kv.state.store.OrderedReader.Direction;
import java.util.Arrays;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** A bounded RocksDB iterator. Owns a reference to its snapshot until it is closed. Not thread-safe. */
final class RocksCursor implements StoreCursor {
  private final RocksStoreSnapshot snapshot;
  private final ColumnFamilies.ColumnRange range;
  private final Direction direction;
  private final Slice lower;
  private final Slice upper;
  private final ReadOptions options;
  private final RocksIterator rows;
  private boolean started;
  private boolean closed;

  RocksCursor(
      RocksStoreSnapshot snapshot,
      ColumnFamilies.ColumnRange range,
      Direction direction,
      boolean fillsCache) {
    this.snapshot = snapshot;
    this.range = range;
    this.direction = direction;
    this.lower = new Slice(range.fromKey());
    this.upper = new Slice(range.toKey());
    this.options =
        new ReadOptions()
            .setSnapshot(snapshot.snapshot())
            .setFillCache(fillsCache)
            .setIterateLowerBound(lower)
            .setIterateUpperBound(upper);
    this.rows = snapshot.database().db().newIterator(range.column(), options);
  }

  @Override
  public boolean next() {
    ensureOpen();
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
      throw snapshot.database().readFailure(e);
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
    rows.close();
    options.close();
    lower.close();
    upper.close();
    snapshot.close();
  }
}
