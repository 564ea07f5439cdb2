package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks that no other node could have been elected when a leader grants a read by its lease. The read itself is stale only
 * if that node also wins and commits in time, which is rare.
 */
final class LeaseCheck {
  private record Follower(NodeId id, long term) {}

  private final World world;

  /** The duration of a follower's promise not to vote, on the fastest permitted clock. */
  private final long promiseNanos;

  /** When each follower last received a heartbeat. Never iterated. */
  private final Map<Follower, Long> promisedAt = new HashMap<>();

  /** The terms whose leader has asked another node to campaign, which overrides all promises. */
  private final Set<Long> transferredTerms = new HashSet<>();

  LeaseCheck(World world, SwarmConfig swarm) {
    this.world = world;
    this.promiseNanos = swarm.electionNanos * 1_000_000 / (1_000_000 + swarm.leaseClockDriftPpm);
  }

  void onReceived(NodeId node, Message message) {
    if (message instanceof Message.HeartbeatRequest) {
      promisedAt.put(new Follower(node, message.term()), world.now());
    } else if (message instanceof Message.TimeoutNow) {
      transferredTerms.add(message.term());
    }
  }

  void onGranted(CoreStatus leader) {
    if (!new JointQuorum(leader.membership().membership())
        .isMetBy(voter -> voter.equals(leader.self()) || isBound(voter, leader.term()))) {
      throw new PropertyViolation(
          "LeaseIsPromised",
          "%s uses its lease in term %d, but a quorum may vote for another node"
              .formatted(leader.self(), leader.term()));
    }
  }

  private boolean isBound(NodeId voter, long term) {
    Long since = promisedAt.get(new Follower(voter, term));
    return since != null && world.now() - since <= promiseNanos && !transferredTerms.contains(term);
  }
}
