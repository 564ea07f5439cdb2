package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.Objects;

/**
 * The last entry that a snapshot covers, and the membership in force at that entry (Figure 13). This record also
 * describes the base of a log: the entry that precedes the log's first entry.
 */
public record SnapshotMeta(EntryId last, MembershipEntry membership) {
  /** The base of an empty log whose group has no known members. */
  public static final SnapshotMeta NONE =
      new SnapshotMeta(EntryId.ZERO, new MembershipEntry(EntryId.ZERO, Membership.NONE));

  public SnapshotMeta {
    Objects.requireNonNull(last, "last");
    Objects.requireNonNull(membership, "membership");
    Invariant.check(
        membership.id().index() <= last.index(),
        "a snapshot that ends at %s can't contain the later membership entry %s",
        last,
        membership.id());
  }

  public static SnapshotMeta initial(Membership membership) {
    return new SnapshotMeta(EntryId.ZERO, new MembershipEntry(EntryId.ZERO, membership));
  }

  public long index() {
    return last.index();
  }
}
