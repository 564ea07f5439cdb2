package io.balsa.raft.protocol.membership;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The memberships in the log, oldest first. A membership is in force as soon as its entry is appended. If the entry is
 * truncated, the previous membership is in force again (paper §6; traps L4, M3).
 */
public final class MembershipHistory {
  /** Invariant: ascending. The first element is the newest membership at or before the log's base. */
  private final List<MembershipEntry> entries = new ArrayList<>();

  public MembershipHistory(MembershipEntry base, List<MembershipEntry> inLog) {
    entries.add(base);
    inLog.forEach(this::append);
  }

  public MembershipEntry current() {
    return entries.get(entries.size() - 1);
  }

  /** Returns the newest membership at or before {@code index}, which must not precede the log's base. */
  public MembershipEntry at(long index) {
    for (int i = entries.size() - 1; i > 0; i--) {
      if (entries.get(i).id().index() <= index) {
        return entries.get(i);
      }
    }
    return entries.get(0);
  }

  /** Returns the id of the newest membership that contains the node. Memberships before the log's base are unknown. */
  public Optional<EntryId> newestWith(NodeId node) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      if (entries.get(i).membership().contains(node)) {
        return Optional.of(entries.get(i).id());
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the index from which all memberships list the node as a witness; 0 if the node isn't a witness. If the
   * entry that added the witness is compacted, the result is at most the index of the log's base.
   */
  public long witnessSince(NodeId node) {
    return since(membership -> membership.isWitness(node));
  }

  /** Like {@link #witnessSince}, for a member of any kind. */
  public long memberSince(NodeId node) {
    return since(membership -> membership.contains(node));
  }

  private long since(Predicate<Membership> condition) {
    long since = 0;
    for (int i = entries.size() - 1; i >= 0 && condition.test(entries.get(i).membership()); i--) {
      since = entries.get(i).id().index();
    }
    return since;
  }

  /**
   * Returns the index of the entry that removed the member when it was of the other kind, witness or data member; 0 if
   * the log contains no such entry, or if the node isn't a member.
   */
  public long removalAsOtherKind(NodeId node) {
    Membership current = current().membership();
    for (int i = entries.size() - 2; i >= 0; i--) {
      Membership earlier = entries.get(i).membership();
      if (earlier.isWitness(node) != current.isWitness(node) && earlier.contains(node)) {
        return current.contains(node) ? entries.get(i + 1).id().index() : 0;
      }
    }
    return 0;
  }

  public void append(MembershipEntry entry) {
    Invariant.check(
        entry.id().index() > current().id().index(),
        "membership %s can't follow %s",
        entry.id(),
        current().id());
    entries.add(entry);
  }

  /** Returns whether the truncation has changed the membership in force. */
  public boolean truncateFrom(long fromIndex) {
    boolean changed = false;
    while (entries.size() > 1 && current().id().index() >= fromIndex) {
      entries.remove(entries.size() - 1);
      changed = true;
    }
    return changed;
  }

  public void compactThrough(long throughIndex) {
    while (entries.size() > 1 && entries.get(1).id().index() <= throughIndex) {
      entries.remove(0);
    }
  }

  public void reset(MembershipEntry base) {
    entries.clear();
    entries.add(base);
  }
}
