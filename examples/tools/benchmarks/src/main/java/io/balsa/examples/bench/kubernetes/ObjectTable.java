package io.balsa.examples.bench.kubernetes;

import io.balsa.kv.testkit.process.HarnessException;
import java.util.ArrayDeque;

/**
 * The latest known revision of each object of a resource. Hands out each object to one writer at a time, so that writers
 * never conflict. Not thread-safe.
 */
final class ObjectTable {
  /** The mod revision of each object; 0 if it doesn't exist. */
  private final long[] revisions;

  private final ArrayDeque<Integer> idle = new ArrayDeque<>();

  ObjectTable(int count) {
    this.revisions = new long[count];
    for (int i = 0; i < count; i++) {
      idle.add(i);
    }
  }

  /** Returns the object that was written least recently. */
  int take() {
    Integer next = idle.poll();
    if (next == null) {
      throw new HarnessException(
          "all objects have a pending write: use more nodes or fewer clients");
    }
    return next;
  }

  void release(int index, long revision) {
    revisions[index] = revision;
    idle.add(index);
  }

  long revision(int index) {
    return revisions[index];
  }
}
