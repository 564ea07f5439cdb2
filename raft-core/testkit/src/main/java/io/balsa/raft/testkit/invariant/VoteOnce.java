package io.balsa.raft.testkit.invariant;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A node votes for at most one candidate in a term, even if the node restarts during that term (paper §5.2). Both the
 * stored votes and the votes in messages are checked. A leader has received the votes of a quorum in its own term.
 */
public final class VoteOnce implements Property {
  /** The candidate that received each node's vote, by node and term. */
  private final Map<NodeId, Map<Long, NodeId>> votes = new TreeMap<>();

  /**
   * The nodes that have lost a disk, with the terms of the votes that it held. When a leader readmits one of these nodes,
   * the node stores a vote for that leader, but never sends this vote.
   */
  private final Map<NodeId, Set<Long>> wiped = new TreeMap<>();

  private final Set<Long> termsWithLeader = new HashSet<>();

  @Override
  public void onStepped(NodeView node) {
    long term = node.status().term();
    if (node.status().role() == Role.LEADER && termsWithLeader.add(term)) {
      boolean isElected =
          new JointQuorum(node.status().membership().membership())
              .isMetBy(voter ->
                  voter.equals(node.id())
                      || node.id().equals(votes.getOrDefault(voter, Map.of()).get(term)));
      PropertyViolation.check(
          isElected, this, "%s leads term %d without the votes of a quorum", node.id(), term);
    }
  }

  @Override
  public void onWiped(NodeView node) {
    wiped.put(node.id(), new TreeSet<>(votes.getOrDefault(node.id(), Map.of()).keySet()));
  }

  @Override
  public void onDurable(NodeView node, PersistBatch batch) {
    if (wiped.containsKey(node.id())) {
      return; // the stored vote may be one that the node never sends
    }
    batch
        .hardState()
        .ifPresent(state -> state.votedFor().ifPresent(vote -> record(node, state.term(), vote)));
  }

  @Override
  public void onSent(NodeView from, NodeId to, Message message) {
    if (message instanceof Message.VoteResponse response && response.granted()) {
      record(from, response.term(), to);
    } else if (message instanceof Message.VoteRequest request) {
      record(from, request.term(), from.id());
    }
  }

  private void record(NodeView voter, long term, NodeId candidate) {
    NodeId before = votes.computeIfAbsent(voter.id(), v -> new TreeMap<>()).put(term, candidate);
    boolean wasLost = wiped.containsKey(voter.id()) && wiped.get(voter.id()).remove(term);
    PropertyViolation.check(
        before == null || before.equals(candidate) || (wasLost && mayReplaceLostVote(voter, term)),
        this,
        "in term %d, %s voted for %s and then for %s",
        term,
        voter.id(),
        before,
        candidate);
  }

  /**
   * A lost vote in a term after that of the readmission went to a candidate that can't win, because its log lacks the
   * voter's demotion (docs/internals/divergence.md). If it wins with this vote nevertheless, {@link #onStepped} fails.
   */
  private boolean mayReplaceLostVote(NodeView voter, long term) {
    long readmittedIn = voter.durableLog().hardState().lostThrough().term();
    return 0 < readmittedIn && readmittedIn < term && !termsWithLeader.contains(term);
  }
}
