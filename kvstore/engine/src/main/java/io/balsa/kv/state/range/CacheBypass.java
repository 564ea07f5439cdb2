package io.balsa.kv.state.range;

import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.Prefetcher;
import io.balsa.kv.state.store.StoreCursor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A reader whose lookups of whole rows add nothing to the store's cache while a condition holds. */
record CacheBypass(OrderedReader rows, BooleanSupplier isActive) implements OrderedReader {
  @Override
  public byte @Nullable [] get(byte[] key) {
    return isActive.getAsBoolean() ? rows.uncachedGet(key) : rows.get(key);
  }

  @Override
  public byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
    return rows.getValuePrefix(key, bytesMax);
  }

  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    return rows.cursor(fromKey, toKey, direction);
  }

  @Override
  public @Nullable Prefetcher prefetcher() {
    return rows.prefetcher();
  }
}
