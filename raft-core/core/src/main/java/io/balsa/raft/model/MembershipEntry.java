package io.balsa.raft.model;

import java.util.Objects;

/** A membership and the id of its log entry, or {@link EntryId#ZERO} for the initial membership of a group. */
public record MembershipEntry(EntryId id, Membership membership) {
  public MembershipEntry {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(membership, "membership");
  }
}
