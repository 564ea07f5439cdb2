package io.balsa.kv.etcd.bbolt;

import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bucket to write.
 *
 * @param entries opens the entries. Each call must return the same ones, in ascending order of their keys as unsigned
 *     bytes
 */
public record BboltBucket(String name, Supplier<Entries> entries) {

  /** Reads entries one after another. Not thread-safe. */
  @FunctionalInterface
  public interface Entries extends AutoCloseable {

    /** Returns the next entry, or null at the end. */
    @Nullable BboltEntry next();

    @Override
    default void close() {}
  }

  public static BboltBucket of(String name, List<BboltEntry> entries) {
    return new BboltBucket(
        name,
        () -> {
          Iterator<BboltEntry> left = entries.iterator();
          return () -> left.hasNext() ? left.next() : null;
        });
  }
}
