package io.balsa.raft.archive;

/**
 * A snapshot or a segment of the log, as its name describes it.
 *
 * @param firstIndex a segment's first entry; 0 for a snapshot
 * @param sizeBytes the size of the entries or of the state
 */
public record ArchivedObject(String name, long firstIndex, LogPoint last, long sizeBytes) {}
