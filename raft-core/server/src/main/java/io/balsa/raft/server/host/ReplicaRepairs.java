package io.balsa.raft.server.host;

import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.model.GroupId;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damaged replicas while the other groups of the host keep serving (decision 85). A replica is set aside only after its
 * group has confirmed a quorum without it. The {@link HostAgent} then opens a blank one. A restart finds the damage again, so no
 * state is durable. Runs on the lane of the agent.
 */
final class ReplicaRepairs {
  private static final Logger log = LoggerFactory.getLogger(ReplicaRepairs.class);

  /** More former replicas of a group indicate a failing disk, and would fill it. */
  private static final int KEPT_MAX = 2;

  private final ServerContext server;
  private final Replicas replicas;
  private final Set<Long> refused = new HashSet<>();

  ReplicaRepairs(ServerContext server, Replicas replicas) {
    this.server = server;
    this.replicas = replicas;
  }

  /** Takes the next step for each damaged replica. */
  void advance() {
    Map<Long, QuorumProbe> probes = server.transport().probes();
    Set<Long> damaged = replicas.damaged();
    probes.keySet().retainAll(damaged);
    refused.retainAll(damaged);
    for (long group : damaged) {
      QuorumProbe probe = probes.get(group);
      if (probe == null && mayRepair(group)) {
        log.warn(
            "{}: its replica of g{} is damaged. Waiting until the group confirms a quorum without it",
            server.name(),
            group);
        probes.put(
            group,
            new QuorumProbe(
                server.transport(),
                server.runtime(),
                server.host().identity().cluster(),
                List.of(GroupId.of(group))));
      } else if (probe != null && probe.confirmed().isDone()) {
        probes.remove(group);
        replicas.setAside(group);
      }
    }
  }

  private boolean mayRepair(long group) {
    List<Path> kept = replicas.files.superseded.copiesOf(GroupId.of(group));
    if (kept.size() >= KEPT_MAX && refused.add(group)) {
      log.error(
          "{}: not repairing its replica of g{} again, because the disk may be failing. Replace the disk, or delete {}",
          server.name(),
          group,
          kept);
    }
    return kept.size() < KEPT_MAX;
  }
}
