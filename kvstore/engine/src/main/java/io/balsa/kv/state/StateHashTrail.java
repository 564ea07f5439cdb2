package io.balsa.kv.state;

import java.util.Optional;

/**
 * The state hash after each of the latest entries, in a ring. Once the states of two members diverge, all their later hashes differ.
 * Thread-safe.
 */
public final class StateHashTrail {
  /** The upper 32 bits of each state hash, which are the best mixed bits of a multiplicative hash. */
  private final int[] ring;

  private long firstIndex;
  private long lastIndex;

  StateHashTrail(int capacity) {
    ring = new int[capacity];
  }

  /** Starts again with a state that was opened or restored. */
  synchronized void reset(long index, long hash) {
    firstIndex = index;
    lastIndex = index;
    add(index, hash);
  }

  /** Adds the hash after an entry. The skipped entries are no commands, and so keep the previous hash. */
  synchronized void add(long index, long hash) {
    int previous = ring[slot(lastIndex)];
    firstIndex = Math.max(firstIndex, index - ring.length + 1);
    for (long skipped = Math.max(firstIndex, lastIndex + 1); skipped < index; skipped++) {
      ring[slot(skipped)] = previous;
    }
    ring[slot(index)] = (int) (hash >>> Integer.SIZE);
    lastIndex = index;
  }

  /** The hash of all commands through an index. */
  public record Point(long index, int hash) {}

  public synchronized Point latest() {
    return new Point(lastIndex, ring[slot(lastIndex)]);
  }

  /** Returns the hash after this entry; empty if it is too old, or not applied yet. */
  public synchronized Optional<Integer> at(long index) {
    return index < firstIndex || index > lastIndex
        ? Optional.empty()
        : Optional.of(ring[slot(index)]);
  }

  private int slot(long index) {
    return (int) (index % ring.length);
  }
}
