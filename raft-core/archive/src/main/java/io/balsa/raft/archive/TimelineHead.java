package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;

/**
 * The record that the archiver rewrites after each segment, and about once a minute.
 *
 * @param cluster the {@linkplain io.balsa.raft.model.HostIdentity#cluster cluster} of the writer
 * @param startMillis the time of the entry at which archiving began
 * @param end an entry that the archiver has reached. Later segments may exist
 * @param beat a random number that each write changes, and thus a sign of life that needs no clock
 * @param provenMillis a time of the leader's clock at which the archive was found to restore all committed entries; 0 if none
 */
@Internal
public record TimelineHead(
    Timeline timeline,
    long cluster,
    long startMillis,
    LogPoint end,
    long endTerm,
    Writer writer,
    long beat,
    long provenMillis) {}
