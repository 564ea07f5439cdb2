package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * An atomic write to the log store for one group. The store first writes the hard state, then resets the log, then
 * writes the entries.
 *
 * @param persistId the number of the batch: 1, 2, 3 … Writes are acknowledged by this number and never by a log index,
 *     because an index can be written more than once
 * @param resetTo the snapshot that replaces the whole log. The log then continues after the snapshot's last entry.
 *     The deletion of a replica resets its log to {@link SnapshotMeta#NONE}, so the base can decrease
 * @param entries consecutive entries, which replace all stored entries from the first new index onwards
 */
public record PersistBatch(
    GroupId group,
    long persistId,
    Optional<HardState> hardState,
    Optional<SnapshotMeta> resetTo,
    List<Entry> entries) {
  public PersistBatch {
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(hardState, "hardState");
    Objects.requireNonNull(resetTo, "resetTo");
    entries = List.copyOf(entries);
    Invariant.check(
        hardState.isPresent() || resetTo.isPresent() || !entries.isEmpty(), "the batch is empty");
  }
}
