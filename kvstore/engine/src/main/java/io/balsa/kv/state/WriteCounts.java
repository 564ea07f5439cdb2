package io.balsa.kv.state;

/**
 * The keys that a member has written and deleted since its start, including those in transactions, by expired leases and
 * in replayed log entries.
 */
public record WriteCounts(long puts, long deletes) {}
