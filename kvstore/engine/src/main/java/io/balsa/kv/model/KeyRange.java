package io.balsa.kv.model;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.raft.model.Bytes;
import java.util.Objects;

/**
 * A range of keys in etcd's encoding: a single key, or all keys from {@code key} (inclusive) to {@code end}
 * (exclusive). Immutable.
 *
 * @param end empty for a single key; {@link #OPEN_END} for all keys from {@code key} on. An end that isn't greater than
 *     the key is valid and makes the range empty.
 */
public record KeyRange(Bytes key, Bytes end) {
  /** The end of an unbounded range: a single zero byte. No bounded range has this end, because no key is smaller. */
  public static final Bytes OPEN_END = Bytes.wrap(new byte[] {0});

  /** All keys, starting at the smallest possible one, a single zero byte. */
  public static final KeyRange ALL = new KeyRange(OPEN_END, OPEN_END);

  public KeyRange {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(end, "end");
  }

  /** All keys with a prefix; all keys if the prefix is empty. */
  public static KeyRange prefix(Bytes prefix) {
    KeySpan keys = KeySpan.ofPrefix(ByteString.copyFrom(prefix.asByteBuffer()));
    return new KeyRange(Bytes.wrap(keys.key().toByteArray()), Bytes.wrap(keys.end().toByteArray()));
  }

  public boolean isSingle() {
    return end.isEmpty();
  }

  /** Whether the range is unbounded. */
  public boolean isOpen() {
    return end.equals(OPEN_END);
  }

  public boolean isEmpty() {
    return !isSingle() && !isOpen() && end.compareTo(key) <= 0;
  }

  public boolean contains(Bytes candidate) {
    if (isSingle()) {
      return candidate.equals(key);
    }
    return candidate.compareTo(key) >= 0 && (isOpen() || candidate.compareTo(end) < 0);
  }

  @Override
  public String toString() {
    if (isSingle()) {
      return key.toString();
    }
    return "[" + key + ", " + (isOpen() ? "∞" : end) + ")";
  }
}
