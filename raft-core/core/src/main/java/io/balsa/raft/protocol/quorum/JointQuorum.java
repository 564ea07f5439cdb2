package io.balsa.raft.protocol.quorum;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** A majority of the voters and, in a joint configuration, also a majority of the outgoing voters (paper §6). */
public final class JointQuorum {
  private final MajorityQuorum incoming;
  private final MajorityQuorum outgoing;

  public JointQuorum(Membership membership) {
    this.incoming = new MajorityQuorum(membership.voters());
    this.outgoing = new MajorityQuorum(membership.outgoingVoters());
  }

  public boolean isMetBy(Predicate<NodeId> agrees) {
    return incoming.isMetBy(agrees) && (outgoing.isEmpty() || outgoing.isMetBy(agrees));
  }

  /** Returns the highest value that a quorum of the voters has reached. */
  public long highestReached(ToLongFunction<NodeId> value) {
    long reached = incoming.highestReached(value);
    return outgoing.isEmpty() ? reached : Math.min(reached, outgoing.highestReached(value));
  }
}
