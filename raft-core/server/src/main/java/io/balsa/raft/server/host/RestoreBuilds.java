package io.balsa.raft.server.host;

import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the archive into the stores of the restores that this host is to build, without starting their replicas. Used on the lane
 * of the {@link HostAgent}.
 */
final class RestoreBuilds {
  private static final Logger log = LoggerFactory.getLogger(RestoreBuilds.class);

  /** A build that the object store fails is begun this often. */
  private static final int TRIES_MAX = 6;

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(10);

  private sealed interface Build {}

  private record Due(int tries, long atNanos) implements Build {}

  private record Running() implements Build {}

  /** @param report the attempt's record with the outcome */
  private record Ended(GroupRecord report) implements Build {}

  private final ServerContext server;
  private final Replicas replicas;
  private final Archives archives;
  private final Map<Long, Build> builds = new ConcurrentHashMap<>();

  RestoreBuilds(ServerContext server, Replicas replicas, Archives archives) {
    this.server = server;
    this.replicas = replicas;
    this.archives = archives;
  }

  /** Starts the builds that are due, and returns the records with the outcomes of those that have ended. */
  List<GroupRecord> advance(Metadata metadata, long epoch) {
    List<GroupRecord> own =
        Restores.pending(metadata).stream()
            .filter(attempt ->
                attempt.getRestore().getPhase() == Phase.BUILDING
                    && attempt.getRestore().getEpoch() == epoch
                    && Restores.builder(attempt).equals(server.name()))
            .toList();
    builds.keySet().retainAll(own.stream().map(GroupRecord::getId).toList());
    long now = server.runtime().nanoTime();
    List<GroupRecord> reports = new ArrayList<>();
    for (GroupRecord attempt : own) {
      switch (builds.getOrDefault(attempt.getId(), new Due(0, now))) {
        case Due due when now - due.atNanos() >= 0 -> start(attempt, due.tries() + 1);
        case Ended ended ->
            reports.add(attempt.toBuilder().setRestore(ended.report().getRestore()).build());
        case Due _, Running _ -> {}
      }
    }
    return reports;
  }

  private void start(GroupRecord attempt, int tries) {
    long id = attempt.getId();
    if (replicas.stateOf(id) instanceof ReplicaState.Closed) {
      builds.put(id, new Running());
      Runnable work = () -> builds.replace(id, tryBuild(attempt, tries));
      replicas.on(
          id,
          new ReplicaEvent.Build(new ReplicaEvent.Preparation(ReplicaTasks.Kind.RESTORE, work)));
    }
  }

  private Build tryBuild(GroupRecord attempt, int tries) {
    try {
      return new Ended(build(attempt));
    } catch (NodeStoppedException e) {
      throw e;
    } catch (RuntimeException | LinkageError | VirtualMachineError | AssertionError e) {
      log.error("{}: can't restore {}", server.name(), attempt.getName(), e);
      return e.getCause() instanceof ArchiveReads.UnavailableException && tries < TRIES_MAX
          ? new Due(tries, server.runtime().nanoTime() + RETRY_PAUSE.toNanos())
          : new Ended(failed(attempt, Objects.requireNonNullElse(e.getMessage(), e.toString())));
    }
  }

  private GroupRecord build(GroupRecord attempt) {
    // Checked first, because the archive may grow while it is read.
    boolean isComplete = attempt.getRestore().getIsComplete() || archives.hasMoment(attempt);
    Membership first = Restores.firstMembership(attempt);
    Optional<LogPoint> restored = replicas.loader.restore(attempt, first);
    return restored
        .map(last ->
            attempt.toBuilder()
                .setRestore(
                    attempt.getRestore().toBuilder()
                        .setPhase(Phase.BUILT)
                        .setIsComplete(isComplete)
                        .setIndex(last.index())
                        .setMillis(last.timeMillis()))
                .build())
        .orElseGet(() -> failed(attempt, "a restart has interrupted it. Repeat the call"));
  }

  private GroupRecord failed(GroupRecord attempt, String detail) {
    return Restores.failed(attempt, Cause.RESTORE_ABANDONED, server.name() + ": " + detail);
  }
}
