package io.balsa.raft.server.admin;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Finds what is wrong or unfinished on the hosts that the metadata lists. */
record HostProblems(ClusterView view, Metadata metadata) {
  List<Problem> of(HostRecord host) {
    List<Problem> problems = new ArrayList<>();
    if (host.getLeaving()) {
      problems.add(whyItStays(host.getName()));
    }
    HostReport report = view.reports().get(host.getName());
    (report == null ? Optional.of(view.silenceOf(host)) : ofRunning(host, report))
        .ifPresent(problems::add);
    return problems.stream().map(problem -> problem.withHost(host.getName())).toList();
  }

  private Optional<Problem> ofRunning(HostRecord host, HostReport report) {
    if (waitsForItsVolume(report)) {
      return Optional.of(Problem.of(Cause.VOLUME_MISSING));
    } else if (view.leftBehind().stream().anyMatch(copy -> copy.source().equals(report))) {
      return Optional.of(Problem.of(Cause.RECOVERY_MISSED));
    } else if (view.current().isEmpty()) {
      return unknownVoters(report);
    } else if (report.getDirectory() != host.getDirectory()
        || !view.current().contains(view.endpoints().get(host.getName()))) {
      return Optional.of(Problem.of(Cause.HOST_BEHIND));
    }
    return host.getReplaced()
        ? Optional.of(Problem.of(Cause.DIRECTORY_NOT_ADMITTED))
        : Optional.empty();
  }

  private boolean waitsForItsVolume(HostReport host) {
    return !host.getRefillsEmptyDirectory()
        && host.getReplicasList().stream()
            .filter(ReplicaReport::getBlank)
            .map(replica ->
                view.membership(replica.getGroup()).directories().get(NodeId.of(host.getName())))
            .anyMatch(recorded -> recorded != null && recorded != host.getDirectory());
  }

  private Problem whyItStays(String host) {
    for (GroupRecord group : metadata.groupsThatNeed(host)) {
      if (group.getState() != State.LIVE) {
        return Problem.of(Cause.LEAVING_WITH_DELETED_GROUP).withGroup(group.getName());
      } else if (group.getPlacesList().contains(host)) {
        return Problem.of(Cause.LEAVING_WITHOUT_SUCCESSOR).withGroup(group.getName());
      } else if (new Stops(group).hasFailed()) {
        return Problem.of(Cause.LEAVING_WITH_FAILED_GROUP).withGroup(group.getName());
      }
    }
    return Problem.of(Cause.HOST_LEAVING);
  }

  /**
   * Reports the voters of the metadata group whose addition this host has missed. The host can't tell them from clients, and
   * refuses them until its seeds or a running peer name them.
   */
  private Optional<Problem> unknownVoters(HostReport host) {
    for (Copy own : view.copies(Metadata.GROUP)) {
      if (own.source().equals(host) && own.hasData()) {
        Set<NodeId> unknown = new TreeSet<>(view.membership(Metadata.GROUP).voters());
        unknown.removeAll(own.membership().members());
        if (!unknown.isEmpty()) {
          return Optional.of(Problem.of(Cause.VOTERS_UNKNOWN).withDetail(unknown.toString()));
        }
      }
    }
    return Optional.empty();
  }
}
