package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the size of a log's applied entries, for the limit on the log's size. The running total is recorded only at a few
 * indexes, called marks. The core's own estimates are too coarse for old entries. Thread-safe.
 */
final class AppliedBytes {
  /** The size of all entries through an index. */
  private record Mark(long index, long totalBytes) {}

  /** The recorded running totals, in ascending order of their indexes. Never empty. */
  private final Deque<Mark> marks = new ArrayDeque<>(2);

  private long lastIndex;
  private long totalBytes;

  /** @param bytes the size of the entries after {@code baseIndex} through {@code appliedIndex} */
  AppliedBytes(long baseIndex, long appliedIndex, long bytes) {
    marks.add(new Mark(baseIndex, 0));
    lastIndex = appliedIndex;
    totalBytes = bytes;
  }

  /**
   * Adds the next entry's size. First records the running total if it has grown by {@code spacingBytes} since it was last
   * recorded.
   */
  synchronized void add(Entry entry, long spacingBytes) {
    if (totalBytes - marks.getLast().totalBytes() >= spacingBytes) {
      marks.add(new Mark(lastIndex, totalBytes));
    }
    lastIndex = entry.index();
    totalBytes += entry.sizeBytes();
  }

  /** Returns the size of the applied entries, without those that {@link #trimTo} has dropped. */
  synchronized long bytes() {
    return totalBytes - marks.getFirst().totalBytes();
  }

  /** Returns the lowest recorded index such that the entries after it take at most {@code bytesMax}. */
  synchronized long indexKeeping(long bytesMax) {
    return markKeeping(bytesMax).index();
  }

  /** Forgets the entries through {@link #indexKeeping}, and returns that index. */
  synchronized long trimTo(long bytesMax) {
    Mark first = markKeeping(bytesMax);
    marks.removeIf(mark -> mark.index() <= first.index());
    marks.addFirst(first);
    return first.index();
  }

  private Mark markKeeping(long bytesMax) {
    return marks.stream()
        .filter(mark -> totalBytes - mark.totalBytes() <= bytesMax)
        .findFirst()
        .orElse(new Mark(lastIndex, totalBytes));
  }
}
