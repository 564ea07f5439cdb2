package io.balsa.kv.model;

import io.balsa.raft.model.Bytes;
import java.util.Arrays;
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
    return prefix.isEmpty() ? ALL : new KeyRange(prefix, endOfPrefix(prefix));
  }

  /**
   * Returns the first key after all keys with a prefix. Increments the last byte that isn't 0xff, and drops all bytes
   * after this one.
   */
  private static Bytes endOfPrefix(Bytes prefix) {
    byte[] end = prefix.toByteArray();
    for (int i = end.length - 1; i >= 0; i--) {
      if (end[i] != (byte) 0xff) {
        end[i]++;
        return Bytes.wrap(Arrays.copyOf(end, i + 1));
      }
    }
    return OPEN_END;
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
