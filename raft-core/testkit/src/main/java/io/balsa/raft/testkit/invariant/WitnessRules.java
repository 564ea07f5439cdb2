package io.balsa.raft.testkit.invariant;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role;

/**
 * A witness never becomes a candidate, and never receives a command, even after its removal. The entries that it receives are committed or
 * durable on the sender's disk. Otherwise, the sender could lose them in a crash, and the witness would refuse its vote
 * to all data members.
 */
public final class WitnessRules implements Property {
  private final ClusterView cluster;
  private final CommittedLog committed;

  WitnessRules(ClusterView cluster, CommittedLog committed) {
    this.cluster = cluster;
    this.committed = committed;
  }

  @Override
  public void onStepped(NodeView node) {
    boolean mayBeFollowerOnly = membership(node).isWitness(node.id());
    PropertyViolation.check(
        !mayBeFollowerOnly || node.status().role() == Role.FOLLOWER,
        this,
        "the witness %s has the role %s",
        node.id(),
        node.status().role());
  }

  @Override
  public void onSent(NodeView from, NodeId to, Message message) {
    if (message instanceof Message.InstallSnapshotRequest snapshot) {
      PropertyViolation.check(
          snapshot.chunk().size() == 0 || !cluster.node(to).isWitness(),
          this,
          "%s sends its state to the witness %s",
          from.id(),
          to);
    }
    if (!(message instanceof Message.AppendRequest request) || !cluster.node(to).isWitness()) {
      return;
    }
    for (Entry entry : request.entries()) {
      PropertyViolation.check(
          entry.kind() != Entry.Kind.COMMAND,
          this,
          "%s sends the command %s to the witness %s",
          from.id(),
          entry.id(),
          to);
      PropertyViolation.check(
          from.durableLog().holdsCommitted(entry.id()) || committed.holds(entry.id()),
          this,
          "%s sends %s to the witness %s, but its own durable log ends at %s",
          from.id(),
          entry.id(),
          to,
          from.durableLog().last());
    }
  }

  private static Membership membership(NodeView node) {
    return node.status().membership().membership();
  }
}
