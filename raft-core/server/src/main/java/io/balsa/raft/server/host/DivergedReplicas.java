package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.divergence.Loss;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Reports this host's diverged replicas, and executes the steps of {@code RaftAdmin.repairGroup}. Thread-safe. */
record DivergedReplicas(ServerContext server, Replicas replicas) {
  void explain(ReplicaReport.Builder report) {
    server
        .checks()
        .of(report.getGroup())
        .ifPresent(check -> {
          Optional<Loss> loss = check.loss();
          report
              .setComparing(check.isPending())
              .setDivergence(
                  check.finding().map(Finding::text).or(() -> loss.map(Loss::text)).orElse(""))
              .setLostHistory(loss.map(Loss::text).orElse(""))
              .setReplicasDiffer(loss.filter(Loss::replicasDiffer).isPresent())
              .setCanRefill(check.canRefill());
        });
  }

  void keep(AdminRequest.Replica request) {
    server.checks().of(request.getGroup()).ifPresent(DivergenceCheck::choose);
  }

  /**
   * Hands a diverged replica to the {@link ReplicaRepairs}, as if it were damaged. Runs on the lane of the {@link HostAgent}.
   *
   * @throws IllegalStateException with the reason to repeat the request
   */
  void replace(AdminRequest.Replica request) {
    long group = request.getGroup();
    Optional<Finding> finding = server.checks().of(group).flatMap(DivergenceCheck::finding);
    if (finding.isEmpty()
        || !(replicas.stateOf(group) instanceof ReplicaState.Open(Replica replica))) {
      throw new RefusedException(
          Obstacles.inProgress(server.name() + " runs no such diverged replica"));
    }
    List<Long> earlier = replicas.files.superseded.timesOf(replica.id());
    if (DirectoryRepair.refusal(earlier, server.runtime().currentTimeMillis()).isPresent()) {
      throw Obstacles.invalid(
          "the replica on "
              + server.name()
              + " was replaced twice within ten minutes. Correct the code, and wait");
    }
    NodeStatus status = replica.status();
    if (isNeededForQuorum(status.membership(), status.self())
        || isNeededForQuorum(status.committedMembership(), status.self())) {
      var _ = replica.node().orElseThrow().changeMembership(demotion(status));
      throw new IllegalStateException("its replica is giving up its vote");
    }
    String reason = "it has diverged, and an administrator has requested its repair";
    replicas.on(group, new ReplicaEvent.GiveUp(new Damage(Damage.Kind.CORRUPT, reason)));
  }

  /**
   * Returns whether this replica is one of at most two voters. It must then become a learner before its repair, because the other
   * voter couldn't commit that demotion alone.
   */
  private static boolean isNeededForQuorum(Membership members, NodeId self) {
    return members.isVoter(self) && members.voters().size() <= 2;
  }

  private static MembershipChange demotion(NodeStatus status) {
    Membership members = status.membership();
    SortedSet<NodeId> voters = new TreeSet<>(members.voters());
    SortedSet<NodeId> learners = new TreeSet<>(members.learners());
    voters.remove(status.self());
    learners.add(status.self());
    return new MembershipChange(
        Optional.of(status.membershipId()), voters, learners, members.promotable(), true);
  }
}
