package io.balsa.raft.protocol.election;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import java.util.Collection;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Tracks the contacts with initial voters before the first election, and how long to wait for missing voters. */
public final class InitialContacts {
  /**
   * How long a node waits for further voters, in election timeouts. The members of an existing group normally respond
   * within one heartbeat interval. The remaining time allows for reconnecting and for resending lost messages.
   */
  private static final int WAIT_ELECTION_TIMEOUTS = 3;

  private final boolean majorityMayStart;
  private final long waitNanos;
  private final Set<NodeId> reached = new TreeSet<>();

  /** The time of the latest addition to {@link #reached}; initially the start time of this node. */
  private long lastArrivalAt;

  public InitialContacts(BootstrapQuorum quorum, long electionTimeoutNanos, long now) {
    this.majorityMayStart = quorum == BootstrapQuorum.MAJORITY;
    this.waitNanos = WAIT_ELECTION_TIMEOUTS * electionTimeoutNanos;
    this.lastArrivalAt = now;
  }

  /** Handles a message from an initial voter. The first message of each voter restarts the wait for the others. */
  public void onContact(NodeId voter, long now) {
    if (reached.add(voter)) {
      lastArrivalAt = now;
    }
  }

  /** Returns whether this node has waited long enough for the missing voters, and may start the group without them. */
  public boolean mayStartWithoutOthers(long now) {
    return majorityMayStart && now - lastArrivalAt >= waitNanos;
  }

  /** Returns the given voters that haven't contacted this node yet. */
  public SortedSet<NodeId> missingOf(Collection<NodeId> voters) {
    SortedSet<NodeId> missing = new TreeSet<>(voters);
    missing.removeAll(reached);
    return missing;
  }
}
