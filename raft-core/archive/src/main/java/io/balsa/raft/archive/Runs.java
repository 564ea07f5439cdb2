package io.balsa.raft.archive;

import java.util.ArrayDeque;
import java.util.Deque;

/** Merges the segments of a listing into runs without gaps. Not thread-safe. */
final class Runs {
  private final Deque<Run> runs = new ArrayDeque<>();
  private long sizeBytes;

  private record Run(long firstIndex, LogPoint last) {}

  void add(ArchivedObject segment) {
    long first = segment.firstIndex();
    while (!runs.isEmpty() && runs.getLast().last().index() + 1 >= first) {
      first = Math.min(first, runs.removeLast().firstIndex());
    }
    runs.add(new Run(first, segment.last()));
    sizeBytes += segment.sizeBytes();
  }

  /** Returns the last entry that the segments reach from {@code from} without a gap, or else {@code from} itself. */
  LogPoint reach(LogPoint from) {
    return runs.stream()
        .filter(run -> run.firstIndex() <= from.index() + 1 && run.last().index() > from.index())
        .map(Run::last)
        .findFirst()
        .orElse(from);
  }

  /** Returns the last entry that the listed segments contain, or {@code none} if there are no segments. */
  LogPoint lastOr(LogPoint none) {
    return runs.isEmpty() ? none : runs.getLast().last();
  }

  long sizeBytes() {
    return sizeBytes;
  }
}
