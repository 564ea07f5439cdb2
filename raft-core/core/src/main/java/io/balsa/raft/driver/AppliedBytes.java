package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The size of a log's applied entries, which is exact at a few marks. The core's estimates aren't enough for a limit, because they are
 * coarse for old entries. Thread-safe.
 */
final class AppliedBytes {
  /** The size of all entries through an index. */
  private record Mark(long index, long totalBytes) {}

  /** Ascending, and never empty. */
  private final Deque<Mark> marks = new ArrayDeque<>(2);

  private long lastIndex;
  private long totalBytes;

  /** @param bytes the size of the entries after {@code baseIndex} through {@code appliedIndex} */
  AppliedBytes(long baseIndex, long appliedIndex, long bytes) {
    marks.add(new Mark(baseIndex, 0));
    lastIndex = appliedIndex;
    totalBytes = bytes;
  }

  /** Counts the next entry, and sets a mark if the previous one is at least {@code spacingBytes} away. */
  synchronized void add(Entry entry, long spacingBytes) {
    if (totalBytes - marks.getLast().totalBytes() >= spacingBytes) {
      marks.add(new Mark(lastIndex, totalBytes));
    }
    lastIndex = entry.index();
    totalBytes += entry.sizeBytes();
  }

  /** Returns the size of the entries that weren't forgotten. */
  synchronized long bytes() {
    return totalBytes - marks.getFirst().totalBytes();
  }

  /** Returns the lowest known index after which the entries have at most this size. */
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
