package io.balsa.raft.server.admin;

import io.balsa.raft.server.metadata.Deletions;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Finds the problems of archives and restores, and the deleted groups that are kept because of them. */
record BackupProblems(ClusterView view, Metadata metadata) {
  /** Returns what a pending restore does or waits for. */
  List<Problem> ofPending(GroupRecord attempt) {
    String builder = Restores.builder(attempt);
    List<Problem> problems = new ArrayList<>(List.of(Restores.progress(attempt)));
    if (attempt.getRestore().getPhase() == Phase.BUILDING) {
      if (!view.readyHosts(Metadata.GROUP).contains(builder)) {
        problems.add(Problem.of(Cause.HOST_BEHIND).withHost(builder));
      }
    } else if (!metadata.liveNames().contains(attempt.getName())) {
      new NewGroups(metadata, attempt.getRestore().getEpoch(), new Placement(metadata, any -> true))
          .whyUnstopped(attempt)
          .ifPresent(problems::add);
    }
    return problems;
  }

  /** Returns the problems of a group that don't keep the cluster from being ready. */
  List<Problem> of(GroupRecord group) {
    List<Problem> problems = new ArrayList<>();
    if (group.getState() == State.DELETED) {
      new Deletions(metadata).whyKept(group).map(Problem::of).ifPresent(problems::add);
    } else {
      view.copies(group.getId()).stream()
          .filter(copy -> !copy.report().getArchiveError().isEmpty())
          .map(copy ->
              Problem.of(Cause.ARCHIVE_FAILING)
                  .withHost(copy.host())
                  .withDetail(copy.report().getArchiveError()))
          .forEach(problems::add);
    }
    if (group.hasArchiveGap()) {
      problems.add(
          Problem.of(Cause.ARCHIVE_GAP)
              .withDetail(
                  Instant.ofEpochMilli(group.getArchiveGap().getAfterMillis())
                      + " and "
                      + Instant.ofEpochMilli(group.getArchiveGap().getBeforeMillis())));
    }
    return problems.stream().map(problem -> problem.withGroup(group.getName())).toList();
  }
}
