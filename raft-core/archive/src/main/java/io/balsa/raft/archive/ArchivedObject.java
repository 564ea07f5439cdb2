package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;

/**
 * A snapshot or a segment of the log, as its name describes it.
 *
 * @param firstIndex a segment's first entry; 0 for a snapshot
 * @param sizeBytes the size of the entries or of the state
 * @param writer the leader that has uploaded it
 */
@Internal
public record ArchivedObject(
    String name, long firstIndex, LogPoint last, long sizeBytes, Writer writer) {
  boolean isSnapshot() {
    return firstIndex == 0;
  }

  /** Returns the first entry of a segment, or the last one of a snapshot. */
  long startIndex() {
    return isSnapshot() ? last.index() : firstIndex;
  }
}
