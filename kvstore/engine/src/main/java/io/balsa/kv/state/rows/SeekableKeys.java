package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A set of keys in which a reader can skip ranges. */
@FunctionalInterface
public interface SeekableKeys {
  SeekableKeys NONE = from -> null;

  /** Returns the first key at or after {@code from}; null if there is none. */
  @Nullable ByteString ceiling(ByteString from);

  default boolean isEmpty() {
    return ceiling(ByteString.EMPTY) == null;
  }
}
