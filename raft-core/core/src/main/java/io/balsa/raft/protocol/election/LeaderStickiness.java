package io.balsa.raft.protocol.election;

import io.balsa.raft.model.NodeId;
import java.util.Optional;

/**
 * A follower's promise to its leader, on which leader leases rely. For an election timeout, the follower votes neither
 * for itself nor for any node except the leader, even if the leader's process is reported to have ended. The promise
 * has no effect unless leases are enabled.
 */
public final class LeaderStickiness {
  private final boolean hasLeases;
  private final long electionTimeoutNanos;

  private Optional<NodeId> leader = Optional.empty();

  /** The time at which the promise not to vote for other nodes ends. Invariant: never decreases. */
  private long expiresAt;

  /**
   * @param mayHavePromised whether the node may have made a promise before it restarted. The restarted node doesn't
   *     know which leader received the promise, so it votes for no node until the promise has expired
   */
  public LeaderStickiness(
      boolean hasLeases, long electionTimeoutNanos, boolean mayHavePromised, long now) {
    this.hasLeases = hasLeases;
    this.electionTimeoutNanos = electionTimeoutNanos;
    this.expiresAt = mayHavePromised ? now + electionTimeoutNanos : now;
  }

  /** Renews the promise to vote for no other node, when this node responds to its leader. */
  public void onLeaderContact(NodeId newLeader, long now) {
    leader = Optional.of(newLeader);
    expiresAt = now + electionTimeoutNanos;
  }

  /**
   * Returns whether a vote for the candidate would break the promise on which the leader's lease relies. The node may always vote
   * for its leader.
   */
  public boolean blocksVoteFor(NodeId candidate, long now) {
    return hasLeases && now - expiresAt < 0 && !leader.equals(Optional.of(candidate));
  }

  public long expiresAt() {
    return expiresAt;
  }
}
