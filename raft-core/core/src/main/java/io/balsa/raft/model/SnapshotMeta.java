package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.Objects;

/**
 * The last entry that a snapshot covers, and the membership in force at that entry (Figure 13). This record also
 * describes the base of a log: the entry that precedes the log's first entry.
 *
 * @param timeMillis the {@linkplain Entry#timeMillis time} of the entry {@code last}
 * @param lineage identifies the history that led to {@code last}, so that members notice disks that were rolled back. Stores and
 *     transports must keep these opaque bytes, at most 2 KiB. Empty if unknown
 */
public record SnapshotMeta(
    EntryId last, MembershipEntry membership, long timeMillis, Bytes lineage) {
  /** The base of an empty log whose group has no known members. */
  public static final SnapshotMeta NONE =
      new SnapshotMeta(EntryId.ZERO, new MembershipEntry(EntryId.ZERO, Membership.NONE));

  public SnapshotMeta {
    Objects.requireNonNull(last, "last");
    Objects.requireNonNull(membership, "membership");
    Objects.requireNonNull(lineage, "lineage");
    Invariant.check(
        membership.id().index() <= last.index(),
        "a snapshot that ends at %s can't contain the later membership entry %s",
        last,
        membership.id());
  }

  /** Describes a snapshot without a {@link #lineage}, the identifier of its log's history. */
  public SnapshotMeta(EntryId last, MembershipEntry membership, long timeMillis) {
    this(last, membership, timeMillis, Bytes.EMPTY);
  }

  /** Describes a snapshot without a time and without a {@link #lineage}, the identifier of its log's history. */
  public SnapshotMeta(EntryId last, MembershipEntry membership) {
    this(last, membership, 0);
  }

  public static SnapshotMeta initial(Membership membership) {
    return new SnapshotMeta(EntryId.ZERO, new MembershipEntry(EntryId.ZERO, membership));
  }

  public SnapshotMeta withTime(long newTimeMillis) {
    return new SnapshotMeta(last, membership, newTimeMillis, lineage);
  }

  public long index() {
    return last.index();
  }
}
