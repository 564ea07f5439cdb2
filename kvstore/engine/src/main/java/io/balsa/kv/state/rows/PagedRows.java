package io.balsa.kv.state.rows;

import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreWrites;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over any number of rows in ascending order, a small page at a time. No cursor stays open between two calls, so
 * the caller may stop early, and may write the rows that it has already received. Not thread-safe.
 */
public final class PagedRows<T> implements Iterator<T> {
  private static final long PAGE_BYTES = 64 << 10;

  private final OrderedReader rows;
  private final byte[] toKey;
  private final BiFunction<byte[], byte[], T> decoder;
  private final Queue<T> page = new ArrayDeque<>();

  /** The first row of the next page; null after the last page. */
  private byte @Nullable [] nextKey;

  private PagedRows(OrderedReader rows, Span span, BiFunction<byte[], byte[], T> decoder) {
    this.rows = rows;
    this.nextKey = span.fromKey();
    this.toKey = span.toKey();
    this.decoder = decoder;
  }

  /** @param decoder converts the key and the value of a row */
  public static <T> Iterable<T> of(
      OrderedReader rows, Span span, BiFunction<byte[], byte[], T> decoder) {
    return () -> new PagedRows<>(rows, span, decoder);
  }

  @Override
  public boolean hasNext() {
    if (page.isEmpty() && nextKey != null) {
      nextKey = readPage(nextKey);
    }
    return !page.isEmpty();
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.remove();
  }

  private byte @Nullable [] readPage(byte[] fromKey) {
    long bytes = 0;
    try (StoreCursor cursor = rows.cursor(fromKey, toKey, Direction.UP)) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        if (bytes >= PAGE_BYTES) {
          return key;
        }
        byte[] value = cursor.value();
        bytes += StoreWrites.ROW_OVERHEAD_BYTES + key.length + value.length;
        page.add(decoder.apply(key, value));
      }
    }
    return null;
  }
}
