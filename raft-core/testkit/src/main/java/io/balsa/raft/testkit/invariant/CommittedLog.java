package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.ProtocolPrinter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The entries that the cluster has committed so far, from index 1 on. Each entry is copied from the first node whose
 * commit index reaches it. The log then serves as the reference for all other nodes.
 */
public final class CommittedLog implements Property {
  private final List<Entry> entries = new ArrayList<>();

  private final LostDisks lostDisks;

  CommittedLog(LostDisks lostDisks) {
    this.lostDisks = lostDisks;
  }

  /**
   * For each entry, the term in which a node first reported it as committed. Every leader of a higher term must have
   * the entry.
   */
  private final List<Long> commitTerms = new ArrayList<>();

  /** The initial membership and all committed ones, by index. Empty before the first commit. */
  private final NavigableMap<Long, MembershipEntry> memberships = new TreeMap<>();

  /** The membership whose voters determine whether the last committed entry is stored on a majority. */
  private Membership electorate = Membership.NONE;

  @Override
  public void onStepped(NodeView node) {
    long commitIndex = node.status().commitIndex();
    if (commitIndex <= lastIndex()) {
      return;
    }

    electorate =
        electorate(
            node.cache().membershipAt(commitIndex).membership(),
            node.status().membership().membership());
    if (entries.isEmpty()) {
      memberships.put(0L, node.cache().membershipAt(0));
    }
    for (long index = lastIndex() + 1; index <= commitIndex; index++) {
      Entry entry = node.cache().entry(index).orElse(null);
      if (entry == null) {
        throw new PropertyViolation(
            name(), node.id() + " commits " + index + ", but doesn't have that entry");
      }
      entries.add(entry);
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        memberships.put(index, node.cache().membershipAt(index));
      }
      commitTerms.add(node.status().term());
    }
  }

  /**
   * Returns the membership whose voters decide whether the entry is committed. This is normally the membership that is
   * in force at the entry's index. Once a leader has appended C_new, however, it counts only the voters in C_new, even
   * for earlier entries. This is safe, because the joint configuration is already committed at that time, so the
   * outgoing voters can no longer elect a leader on their own.
   */
  private static Membership electorate(Membership atEntry, Membership inForce) {
    return atEntry.isJoint() && !inForce.isJoint() ? inForce : atEntry;
  }

  /** Returns the newest committed membership, or empty before the first commit. */
  public Optional<MembershipEntry> membership() {
    return Optional.ofNullable(memberships.lastEntry()).map(Map.Entry::getValue);
  }

  /** Returns the memberships that are in force at any index of a committed range. Both bounds are inclusive. */
  Collection<MembershipEntry> memberships(long fromIndex, long throughIndex) {
    return memberships.subMap(memberships.floorKey(fromIndex), true, throughIndex, true).values();
  }

  /** Checks that a snapshot names a committed entry, its time, and the membership that is in force at this entry. */
  public void checkSnapshot(NodeView node, SnapshotMeta meta) {
    if (meta.index() > 0
        && !(holds(meta.last())
            && timeAt(meta.index()) == meta.timeMillis()
            && memberships
                .floorEntry(meta.index())
                .getValue()
                .id()
                .equals(meta.membership().id()))) {
      throw new PropertyViolation(
          "SnapshotMatchesLog",
          node.id() + " has a snapshot that contradicts the committed log: " + meta);
    }
  }

  public long lastIndex() {
    return entries.size();
  }

  /** Returns the id of the last committed entry, or {@link EntryId#ZERO} before the first commit. */
  public EntryId last() {
    return entries.isEmpty() ? EntryId.ZERO : entries.get(entries.size() - 1).id();
  }

  /** Returns the committed entry at the index, which must not exceed {@link #lastIndex}. */
  public Entry entry(long index) {
    return entries.get(Math.toIntExact(index - 1));
  }

  /** Returns the time of a committed entry, or 0 for the index 0. */
  public long timeAt(long index) {
    return index == 0 ? 0 : entry(index).timeMillis();
  }

  public List<Entry> entries() {
    return List.copyOf(entries);
  }

  /** Returns a description of the committed entry at the index, for error messages. */
  String describe(long index) {
    return index < 1 || index > lastIndex() ? "nothing" : ProtocolPrinter.entry(entry(index));
  }

  /** Returns whether the entry with this id is committed. {@link EntryId#ZERO} always counts as committed. */
  public boolean holds(EntryId id) {
    return id.equals(EntryId.ZERO)
        || (id.index() <= lastIndex() && entry(id.index()).id().equals(id));
  }

  /** Returns the last entry that was committed in a term before the given one. */
  public EntryId lastCommittedBefore(long term) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      if (commitTerms.get(i) < term) {
        return entries.get(i).id();
      }
    }
    return EntryId.ZERO;
  }

  /**
   * Returns whether the last committed entry is durable on a majority of the voters. A joint configuration requires a
   * majority of each of its two sets of voters.
   */
  boolean isOnQuorum(ClusterView cluster) {
    return isMajority(cluster, electorate.voters())
        && (!electorate.isJoint() || isMajority(cluster, electorate.outgoingVoters()));
  }

  private boolean isMajority(ClusterView cluster, SortedSet<NodeId> voters) {
    int durableCopies = 0;
    for (NodeView node : cluster.nodes()) {
      if (voters.contains(node.id()) && lostDisks.durableLogOf(node).holdsCommitted(last())) {
        durableCopies++;
      }
    }
    return durableCopies > voters.size() / 2;
  }
}
