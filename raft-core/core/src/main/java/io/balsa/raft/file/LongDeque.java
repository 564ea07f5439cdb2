package io.balsa.raft.file;

import java.util.Arrays;
import java.util.Objects;

/** A queue of primitive {@code long} values that can also be truncated at its end. Not thread-safe. */
final class LongDeque {
  private long[] ring = new long[4];
  private int head;
  private int size;

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  long get(int index) {
    Objects.checkIndex(index, size);
    return ring[(head + index) & (ring.length - 1)];
  }

  void set(int index, long value) {
    Objects.checkIndex(index, size);
    ring[(head + index) & (ring.length - 1)] = value;
  }

  void add(long value) {
    if (size == ring.length) {
      grow();
    }
    ring[(head + size) & (ring.length - 1)] = value;
    size++;
  }

  void truncate(int newSize) {
    Objects.checkIndex(newSize, size + 1);
    size = newSize;
  }

  void dropFirst(int count) {
    Objects.checkIndex(count, size + 1);
    head = (head + count) & (ring.length - 1);
    size -= count;
  }

  private void grow() {
    long[] larger = Arrays.copyOfRange(ring, head, head + 2 * ring.length);
    System.arraycopy(ring, 0, larger, ring.length - head, head);
    ring = larger;
    head = 0;
  }
}
