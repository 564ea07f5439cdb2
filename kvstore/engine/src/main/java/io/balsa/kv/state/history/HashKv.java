package io.balsa.kv.state.history;

/**
 * A checksum of the history up to {@code hashRevision}, without the versions that a compaction at
 * {@code compactedRevision} removes. If two members report the same two revisions, their checksums must be equal.
 */
public record HashKv(int hash, long hashRevision, long compactedRevision) {}
