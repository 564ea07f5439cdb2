package io.balsa.raft.server.admin;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds what is wrong or unfinished in the groups and their replicas. */
record GroupProblems(ClusterView view, Metadata metadata) {
  /** Returns what keeps the group from being ready. */
  List<Problem> of(GroupRecord group) {
    List<Problem> problems = new ArrayList<>();
    List<Copy> copies = view.copies(group.getId());
    boolean isDeleted = group.getState() == State.DELETED;
    copies.stream()
        .filter(copy -> !isDeleted || !copy.report().getStall().isEmpty())
        .forEach(copy -> problems.addAll(ofReplica(group.getName(), copy)));
    copies.stream()
        .map(copy -> copy.report().getLeader())
        .distinct()
        .filter(host -> !host.isEmpty() && !metadata.hosts().containsKey(host))
        .forEach(host -> problems.add(problem(Cause.LEADER_IS_NO_HOST, group).withHost(host)));
    view.leader(group.getId()).ifPresent(leader -> addLostRecoveries(group, leader, problems));
    if (view.hasFailed(group)) {
      problems.add(problem(Cause.GROUP_FAILED, group).withHosts(new Stops(group).hosts()));
    }
    if (!isDeleted) {
      ofLive(group).ifPresent(problems::add);
    }
    return problems;
  }

  private static Problem problem(Cause cause, GroupRecord group) {
    return Problem.of(cause).withGroup(group.getName());
  }

  private Optional<Problem> ofLive(GroupRecord group) {
    Copy leader = view.leader(group.getId()).orElse(null);
    // After an undeletion or a recovery, the group can still be assigned to hosts that were removed
    // meanwhile.
    List<String> removed =
        group.getPlacesList().stream().filter(host -> !metadata.hosts().containsKey(host)).toList();
    if (awaitsImport(group)) {
      return Optional.of(problem(Cause.IMPORT_AWAITED, group).withHost(group.getImporter()));
    } else if (isBeingRestored(group)) {
      return Optional.of(
          problem(Cause.RESTORE_BUILDING, group).withHost(firstVoter(group).value()));
    } else if (leader == null) {
      return Optional.of(whyLeaderless(group));
    } else if (!removed.isEmpty()) {
      return Optional.of(problem(Cause.PLACES_ON_REMOVED_HOSTS, group).withHosts(removed));
    } else if (!Metadata.isSettled(group)) {
      return Optional.of(problem(Cause.GROUP_MOVING, group).withHosts(group.getPlacesList()));
    }
    Membership members = leader.membership();
    List<String> behind = new ArrayList<>(group.getPlacesList());
    view.ready(group.getId()).stream()
        .filter(copy ->
            copy.isVoterIn(members) && members.directories().containsKey(NodeId.of(copy.host())))
        .forEach(copy -> behind.remove(copy.host()));
    if (!behind.isEmpty()) {
      return Optional.of(problem(Cause.REPLICAS_BEHIND, group).withHosts(behind));
    }
    return metadata.mustHandOver(group, leader.host())
        ? Optional.of(
            problem(Cause.HANDING_OVER, group)
                .withHost(leader.host())
                .withDetail(group.getPlaces(0)))
        : Optional.empty();
  }

  /** Returns whether the first voter of a live group runs, and has yet to open the replica that it reads from the archive. */
  private boolean isBeingRestored(GroupRecord group) {
    if (!group.hasRestoreMillis()
        || Metadata.hasEverSettled(group)
        || group.getEpoch() > 0
        || view.copies(group.getId()).stream().anyMatch(Copy::hasData)) {
      return false;
    }
    String host = firstVoter(group).value();
    return view.readyHosts(Metadata.GROUP).contains(host)
        && group.getHoldersList().contains(host)
        && !hasOtherDirectory(host, Restores.firstMembership(group))
        && view.copies(group.getId()).stream().noneMatch(copy -> copy.host().equals(host));
  }

  private static NodeId firstVoter(GroupRecord group) {
    return Restores.firstMembership(group).voters().first();
  }

  private boolean awaitsImport(GroupRecord group) {
    return !group.getImporter().isEmpty()
        && !Metadata.hasEverSettled(group)
        && view.copies(group.getId()).stream().noneMatch(Copy::hasData);
  }

  /**
   * Explains why no leader of the group has reported. Advises a recovery only on evidence: all voters have answered, or so many
   * run with other directories than the newest membership records that the rest is no majority.
   */
  Problem whyLeaderless(GroupRecord group) {
    Membership members = view.membership(group.getId());
    List<String> voters =
        members.voters().isEmpty()
            ? group.getPlacesList()
            : members.members().stream().filter(members::isVoter).map(NodeId::value).toList();
    List<String> lost = voters.stream().filter(voter -> hasOtherDirectory(voter, members)).toList();
    for (Copy copy : view.copies(group.getId())) {
      String leader = copy.report().getLeader();
      if (lost.contains(leader) && !copy.host().equals(leader)) {
        return problem(Cause.LEADER_ELSEWHERE, group).withHost(leader);
      }
    }
    Optional<String> silentLeader = view.silentLeader(group.getId());
    List<String> absent =
        voters.stream().filter(host -> !view.reports().containsKey(host)).toList();
    List<String> unreachable = absent.stream().filter(this::isUnreachable).toList();
    if (silentLeader.isPresent()) {
      return problem(Cause.LEADER_UNREACHABLE, group).withHost(silentLeader.get());
    } else if (!lost.isEmpty() && (absent.isEmpty() || 2 * lost.size() >= voters.size())) {
      return problem(Cause.MAJORITY_LOST, group).withHosts(lost);
    } else if (!unreachable.isEmpty()) {
      return problem(Cause.VOTERS_UNREACHABLE, group).withHosts(unreachable);
    }
    return absent.isEmpty()
        ? problem(Cause.NO_LEADER, group)
        : problem(Cause.VOTERS_DOWN, group).withHosts(absent);
  }

  private boolean hasOtherDirectory(String voter, Membership members) {
    HostReport report = view.reports().get(voter);
    Long recorded = members.directories().get(NodeId.of(voter));
    return report != null && recorded != null && recorded != report.getDirectory();
  }

  /** Returns whether nothing has answered at the endpoint of a host without a report, not even a refusal to connect. */
  private boolean isUnreachable(String host) {
    Cause cause = view.silenceOf(metadata.host(host)).cause();
    return cause == Cause.HOST_UNREACHABLE || cause == Cause.HOST_WITHOUT_ENDPOINT;
  }

  /**
   * Reports the replicas that can't follow the leader because of a lost or abandoned recovery. A fenced replica needs a restart.
   * A replica with that recovery's higher term needs an empty directory, because terms never fall.
   */
  private void addLostRecoveries(GroupRecord group, Copy leader, List<Problem> problems) {
    for (Copy copy : view.copies(group.getId())) {
      ReplicaReport report = copy.report();
      if (copy.hasKeptTermBeyond(leader)) {
        problems.add(problem(Cause.OTHER_RECOVERY, group).withHost(copy.host()));
      } else if (report.getRemoved() && report.getReady() && copy.isVoterIn(leader.membership())) {
        problems.add(problem(Cause.REPLICA_FENCED, group).withHost(copy.host()));
      }
    }
  }

  /** Returns the moves that were given up. They don't keep the group from being ready. */
  List<Problem> revertedMoves(GroupRecord group) {
    return group.getFailedTargetsList().stream()
        .filter(host ->
            group.getState() == State.LIVE
                && metadata.hosts().containsKey(host)
                && !group.getHoldersList().contains(host))
        .map(host -> problem(Cause.MOVE_REVERTED, group).withHost(host))
        .toList();
  }

  List<Problem> ofReplica(String group, Copy copy) {
    List<Problem> problems = new ArrayList<>();
    reportedBy(copy).ifPresent(own -> problems.add(own.withGroup(group).withHost(copy.host())));
    if (!copy.report().getFailure().isEmpty()
        && !view.ready(Metadata.GROUP).isEmpty()
        && !metadata.hosts().containsKey(copy.host())) {
      // The host isn't in the metadata, so no leader contacts it, and its replica would wait for a
      // repair forever.
      problems.add(Problem.of(Cause.STRAY_HOST).withHost(copy.host()));
    }
    return problems;
  }

  private static Optional<Problem> reportedBy(Copy copy) {
    ReplicaReport report = copy.report();
    if (!report.getFailure().isEmpty()) {
      return with(
          Obstacles.causeOf(report.getFailureCause(), Cause.REPLICA_STOPPED), report.getFailure());
    } else if (!report.getStall().isEmpty()) {
      return with(Cause.REPLICA_STALLED, report.getStall());
    } else if (!report.getProblem().isEmpty()) {
      return with(
          Obstacles.causeOf(report.getProblemCause(), Cause.REPLICA_INACTIVE), report.getProblem());
    } else if (!report.getLostHistory().isEmpty() && report.getLeader().equals(copy.host())) {
      return with(Cause.HISTORY_LOST, report.getLostHistory());
    } else if (copy.hasDiverged()) {
      return with(Cause.REPLICA_DIVERGED, report.getDivergence());
    } else if (report.getComparing() && report.getReady()) {
      return with(Cause.REPLICA_UNCOMPARED, "");
    }
    return Optional.empty();
  }

  private static Optional<Problem> with(Cause cause, String detail) {
    return Optional.of(Problem.of(cause).withDetail(detail));
  }
}
