package io.balsa.raft.archive;

/**
 * The record that the archiver rewrites after each segment.
 *
 * @param startMillis the time of the entry at which archiving began
 * @param end an entry that the archiver has reached. Later segments may exist
 */
public record TimelineHead(Timeline timeline, long startMillis, LogPoint end, long endTerm) {}
