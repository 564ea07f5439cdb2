package io.balsa.raft.server.host;

import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.server.host.ReplicaState.Damaged;
import io.balsa.raft.server.host.ReplicaState.Repair;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Objects;

/**
 * Tells the {@link Replicas} of their damage, and when to repair it, while the other groups of the host keep serving (decision 85).
 * A replica is set aside only after its group has confirmed a quorum without it. The {@link HostAgent} then opens a blank one.
 * Runs on the lane of the agent.
 */
record ReplicaRepairs(ServerContext server, Replicas replicas) {
  /** Takes the next step in the repair of each damaged replica. */
  void advance() {
    List<Replica> open = replicas.all();
    Abstentions abstentions = server.transport().abstentions();
    abstentions.update(open);
    abstentions.updateSplit(
        replicas.get(Metadata.GROUP),
        server.runtime().nanoTime(),
        server.settings().config().electionTimeoutNanos());
    for (Replica replica : open) {
      replica
          .damage()
          .map(found -> new ReplicaEvent.DamageSeen(Damage.of(found)))
          .ifPresent(seen -> replicas.on(replica.id().value(), seen));
    }
    replicas.forEachState((group, state) -> {
      if (state instanceof Damaged damaged) {
        advance(group, damaged.repair());
      }
    });
  }

  private void advance(long group, Repair repair) {
    if (repair instanceof Repair.Probing) {
      QuorumProbe probe = Objects.requireNonNull(server.transport().probes().get(group));
      if (probe.confirmed().isDone()) {
        replicas.on(group, new ReplicaEvent.QuorumConfirmed());
      }
    } else {
      replicas.on(
          group,
          DirectoryRepair.refusal(
                  replicas.files.superseded.timesOf(GroupId.of(group)),
                  server.runtime().currentTimeMillis())
              .<ReplicaEvent>map(ReplicaEvent.RepairRefused::new)
              .orElseGet(ReplicaEvent.RepairAllowed::new));
    }
  }

  /** Adds the reason for waiting to the report of a replica that awaits its repair, or stays out of elections. Thread-safe. */
  void explain(ReplicaReport.Builder report) {
    ReplicaState state = replicas.stateOf(report.getGroup());
    String advice =
        switch (state) {
          case Damaged(_, _, Repair.Probing _) ->
              "It is repaired once its group has a quorum without it";
          case Damaged(_, _, Repair.Refused(String reason)) -> "It stays stopped: " + reason;
          default -> "";
        };
    if (!advice.isEmpty() && !report.getFailure().isEmpty()) {
      report
          .setFailure(report.getFailure() + ". " + advice)
          .setFailureCause(state.causeOfFailure().name());
    } else if (server.transport().abstentions().contains(report.getGroup())
        && report.getProblem().isEmpty()) {
      report
          .setProblemCause(Cause.ROLLED_BACK.name())
          .setProblem(
              server.name()
                  + " was rolled back, and doesn't vote until it has caught up. Start the other voters. If they can't elect a leader, restart it; acknowledged commands may then be lost");
    }
  }
}
