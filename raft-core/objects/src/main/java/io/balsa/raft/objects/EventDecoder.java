package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.lang.reflect.Modifier;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the events of an object. Its subscribers receive an event one after the other, and decoding is most of the work for
 * each, so they share the last value if it is immutable. Thread-safe.
 */
final class EventDecoder {
  private static final int SHARED_BYTES_MAX = 4 << 10;
  private static final Set<Class<?>> IMMUTABLE =
      Set.of(
          String.class,
          Long.class,
          Integer.class,
          Double.class,
          Boolean.class,
          Bytes.class,
          UUID.class,
          Instant.class);

  private record Decoded(ValueType type, Bytes bytes, Optional<Object> shared) {}

  private final TypeGraph writable;
  private volatile @Nullable Decoded last;

  EventDecoder(TypeGraph writable) {
    this.writable = writable;
  }

  Object decode(ValueType type, Bytes bytes) {
    Decoded known = last;
    if (known != null && known.type().equals(type) && known.bytes().equals(bytes)) {
      return known.shared().orElseGet(() -> type.decodeReply(bytes, writable));
    }
    Object value = type.decodeReply(bytes, writable);
    if (bytes.size() <= SHARED_BYTES_MAX) {
      last = new Decoded(type, bytes, Optional.of(value).filter(EventDecoder::isImmutable));
    }
    return value;
  }

  private static boolean isImmutable(@Nullable Object value) {
    if (value == null || value instanceof Enum || IMMUTABLE.contains(value.getClass())) {
      return true;
    } else if (value instanceof Optional<?> optional) {
      return isImmutable(optional.orElse(null));
    }
    return value.getClass().isRecord()
        && Arrays.stream(value.getClass().getDeclaredFields())
            .filter(field -> !Modifier.isStatic(field.getModifiers()))
            .allMatch(field -> field.trySetAccessible() && isImmutable(Values.read(field, value)));
  }
}
