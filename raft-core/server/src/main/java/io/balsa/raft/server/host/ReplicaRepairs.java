package io.balsa.raft.server.host;

import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damaged replicas while the other groups of the host keep serving (decision 85). A replica is set aside only after its
 * group has confirmed a quorum without it. The {@link HostAgent} then opens a blank one. Damage that has stopped a
 * running replica is recorded, like that of a directory. Runs on the lane of the agent.
 */
final class ReplicaRepairs {
  private static final Logger log = LoggerFactory.getLogger(ReplicaRepairs.class);

  private final ServerContext server;
  private final Replicas replicas;
  private final Map<Long, String> refusals = new ConcurrentHashMap<>();

  ReplicaRepairs(ServerContext server, Replicas replicas) {
    this.server = server;
    this.replicas = replicas;
  }

  /** Takes the next step in the repair of each damaged replica. */
  void advance() {
    Abstentions abstentions = server.transport().abstentions();
    abstentions.update(replicas.all());
    abstentions.updateSplit(
        replicas.get(Metadata.GROUP),
        server.runtime().nanoTime(),
        server.settings().config().electionTimeoutNanos());
    Map<Long, QuorumProbe> probes = server.transport().probes();
    Set<Long> damaged = replicas.damaged();
    probes.keySet().retainAll(damaged);
    refusals.keySet().retainAll(damaged);
    for (long group : damaged) {
      Optional.ofNullable(replicas.get(group))
          .flatMap(Replica::damage)
          .ifPresent(damage -> replicas.markDamaged(group, String.valueOf(damage.getMessage())));
      QuorumProbe probe = probes.get(group);
      if (probe == null && mayRepair(group)) {
        log.warn(
            "{}: its replica of {} is damaged. Waiting until the group confirms a quorum without it",
            server.name(),
            server.labels().of(group));
        probes.put(
            group,
            new QuorumProbe(
                server.transport(),
                server.runtime(),
                server.host().identity().cluster(),
                List.of(GroupId.of(group))));
      } else if (probe != null && probe.confirmed().isDone()) {
        replicas.markDamaged(group, replicas.failures.reasonOf(group).orElse(""));
        probes.remove(group);
        replicas.files.superseded.keepOnlyLatest(GroupId.of(group));
        replicas.deletions.setAside(group);
      }
    }
  }

  /** Adds the reason for waiting to the report of a replica that awaits its repair, or stays out of elections. Thread-safe. */
  void explain(ReplicaReport.Builder report) {
    String advice =
        server.transport().probes().containsKey(report.getGroup())
            ? "It is repaired once its group has a quorum without it"
            : refusals.get(report.getGroup());
    if (advice != null && !report.getFailure().isEmpty()) {
      Cause cause =
          refusals.containsKey(report.getGroup()) ? Cause.DISK_FAILING : Cause.REPLICA_DAMAGED;
      report.setFailure(report.getFailure() + ". " + advice).setFailureCause(cause.name());
    } else if (server.transport().abstentions().contains(report.getGroup())
        && report.getProblem().isEmpty()) {
      report
          .setProblemCause(Cause.ROLLED_BACK.name())
          .setProblem(
              server.name()
                  + " was rolled back, and doesn't vote until it has caught up. Start the other voters. If they can't elect a leader, restart it; acknowledged commands may then be lost");
    }
  }

  private boolean mayRepair(long group) {
    Optional<String> refusal =
        DirectoryRepair.refusal(
            replicas.files.superseded.timesOf(GroupId.of(group)),
            server.runtime().currentTimeMillis());
    if (refusal.isEmpty()) {
      refusals.remove(group);
      return true;
    }
    String advice = "It stays stopped: " + refusal.get();
    if (refusals.put(group, advice) == null) {
      log.error(
          "{}: its replica of {} is damaged. {}", server.name(), server.labels().of(group), advice);
    }
    return false;
  }
}
