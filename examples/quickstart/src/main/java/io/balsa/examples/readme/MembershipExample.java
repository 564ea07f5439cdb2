package io.balsa.examples.readme;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The examples of docs/library/members.md for preferred leaders and witnesses. */
final class MembershipExample {
  private MembershipExample() {}

  // example:priorities
  /** Makes a node the preferred leader. Works on every member. */
  static CompletableFuture<Outcome<Membership>> preferLeader(RaftNode<?> node, NodeId preferred) {
    NodeStatus status = node.status();
    return node.changeMembership(
        MembershipChange.keepingMembers(status.membershipId(), status.membership())
            .withPriorities(Map.of(preferred, 1)));
  }

  // example:end

  // example:witness
  /** Runs the witness of the group. The data members start with the same membership. */
  static RaftWitness startWitness(RaftHost host, NodeId n1, NodeId n2, NodeId witness) {
    Membership initial =
        Membership.ofVoters(List.of(n1, n2, witness)).withWitnesses(List.of(witness));
    return host.openWitness(GroupId.DEFAULT, initial);
  }
  // example:end
}
