package io.balsa.raft.protocol.membership;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import java.util.Optional;

/**
 * Detects that this node was removed from the group. A node that was down or disconnected at the time never receives
 * the entry that removes it, and would otherwise ask for votes forever (thesis §4.2.3). Other members therefore tell it
 * the id of a committed membership that excludes it.
 *
 * <p>Such an id counts only if it is higher than that of the newest membership that includes this node. This node's log
 * then either lacks a committed entry, so that no quorum would elect it, or shows the removal itself. A removed node can
 * therefore stop starting elections without any risk for the group, even if another member's information is outdated.
 *
 * <p>The removal isn't final, and isn't stored. It ends as soon as a leader lists this node as a learner again.
 */
public final class RemovalDetector {
  private final NodeId self;
  private final MembershipHistory memberships;

  /** The newest known membership that excludes this node; {@link EntryId#ZERO} if there is none. */
  private EntryId excludedBy = EntryId.ZERO;

  /** The newest membership in which this node is a learner, according to a leader. */
  private EntryId learnerSince = EntryId.ZERO;

  public RemovalDetector(NodeId self, MembershipHistory memberships) {
    this.self = self;
    this.memberships = memberships;
  }

  public boolean isRemoved() {
    return isNewerThanOwnLog(excludedBy);
  }

  /**
   * Handles the report that the committed membership {@code id} excludes this node.
   *
   * @param hasLeader whether a leader is in contact. If so, its information takes precedence over that of a lagging
   *     member
   */
  public void onExcluded(EntryId id, boolean hasLeader) {
    boolean isOutdated = hasLeader && learnerSince.compareTo(id) > 0;
    if (!isOutdated && isNewerThanOwnLog(id)) {
      excludedBy = id;
    }
  }

  /** Handles a leader's report that this node is a learner in the membership {@code id}. */
  public void onLearner(EntryId id) {
    learnerSince = id;
    if (id.compareTo(excludedBy) > 0) {
      excludedBy = EntryId.ZERO;
    }
  }

  private boolean isNewerThanOwnLog(EntryId id) {
    return id.index() > 0 && id.compareTo(memberships.newestWith(self).orElse(EntryId.ZERO)) > 0;
  }

  /** Returns the newest committed membership, if neither this membership nor a newer one includes the peer. */
  public Optional<EntryId> exclusionOf(NodeId peer, long commitIndex) {
    EntryId committed = memberships.at(commitIndex).id();
    boolean isIncluded =
        memberships.newestWith(peer).filter(id -> id.compareTo(committed) >= 0).isPresent();
    return committed.index() == 0 || isIncluded ? Optional.empty() : Optional.of(committed);
  }
}
