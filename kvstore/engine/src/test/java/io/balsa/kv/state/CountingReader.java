package io.balsa.kv.state;

import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreCursor;
import org.jspecify.annotations.Nullable;

/** Counts the rows that are looked up or scanned. */
public final class CountingReader implements OrderedReader {
  private final OrderedReader rows;
  public int steps;

  /** The lookups that would fill the store's cache. */
  public int cachingGets;

  public CountingReader(OrderedReader rows) {
    this.rows = rows;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    cachingGets++;
    return uncachedGet(key);
  }

  @Override
  public byte @Nullable [] uncachedGet(byte[] key) {
    steps++;
    return rows.get(key);
  }

  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    StoreCursor walk = rows.cursor(fromKey, toKey, direction);
    return new StoreCursor() {
      @Override
      public boolean next() {
        steps++;
        return walk.next();
      }

      @Override
      public byte[] key() {
        return walk.key();
      }

      @Override
      public byte[] value() {
        return walk.value();
      }

      @Override
      public byte[] valuePrefix(int bytesMax) {
        return walk.valuePrefix(bytesMax);
      }

      @Override
      public void close() {
        walk.close();
      }
    };
  }
}
