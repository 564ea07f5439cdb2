package io.balsa.raft.server.host;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.server.metadata.Coverage;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides one request to restore a group. Blocks while it reads the archive.
 *
 * @param responsive the hosts that have just answered the client
 * @param isFinalized whether all hosts know the attempts of {@link Restores}
 */
record RestoreRequest(
    Archives archives,
    Metadata metadata,
    NewGroups groups,
    AdminRequest.Create request,
    List<String> responsive,
    boolean isFinalized) {

  /** Adds the restored group's record to the change, or returns the reasons to repeat the request. */
  List<Problem> decide(MetadataChange.Builder change, int version) {
    Optional<GroupRecord> live = named().stream().filter(RestoreRequest::isLive).findAny();
    Restores.pending(metadata, request.getName())
        .ifPresent(other -> {
          throw new RefusedException(Restores.progress(other));
        });
    live.ifPresent(this::requireReplaceable);
    Optional<Problem> obstacle =
        live.isPresent() ? groups.whyIrreplaceable(live.get()) : groups.obstacle(request.getName());
    if (obstacle.isPresent()) {
      return List.of(obstacle.get());
    }
    Archives.Reach reach = archives.reach(request);
    Optional<GroupRecord> source = reach.hasMoment() ? Optional.empty() : source(reach);
    long archived =
        source.filter(group -> group.getTimeline().equals(reach.timeline())).isPresent()
            ? reach.end().index()
            : 0;
    RestoreRecord.Builder restore = RestoreRecord.newBuilder();
    if (source.filter(RestoreRequest::isLive).isEmpty()) {
      restore.setIsComplete(checkCoverage(reach, source, archived) == Coverage.COMPLETE);
    } else if (archived < request.getAcknowledgedIndex() && !request.getAcceptsLoss()) {
      return List.of(problem(Cause.ARCHIVE_BEHIND));
    }
    live.ifPresent(group -> restore.setReplaces(group.getId()));
    source.ifPresent(group -> restore.setSource(group.getId()));
    Optional<GroupRecord> created = groups.create(draft(reach, restore), version);
    created.ifPresent(change::addGroups);
    return created.isPresent()
        ? NO_OBSTACLE
        : List.of(Obstacles.inProgress("too few hosts have joined"));
  }

  /** Without an attempt, the group is live at once, and its first voter reads the archive before it starts. */
  private GroupRecord draft(Archives.Reach reach, RestoreRecord.Builder restore) {
    return GroupRecord.newBuilder()
        .setId(request.getId())
        .setName(request.getName())
        .setRestoreMillis(request.getRestoreMillis())
        .setRestoreTimeline(reach.timeline())
        .setRestore(
            restore
                .setPhase(isFinalized && request.getIsAwaited() ? Phase.BUILDING : Phase.STARTED)
                .setRequest(request.getId())
                .setEpoch(groups.epoch())
                .setAcceptsLoss(request.getAcceptsLoss())
                .setMillis(Math.min(request.getRestoreMillis(), reach.end().timeMillis())))
        .build();
  }

  private Coverage checkCoverage(
      Archives.Reach reach, Optional<GroupRecord> source, long archived) {
    Coverage coverage =
        reach.hasMoment()
            ? Coverage.COMPLETE
            : source.map(group -> Coverage.of(metadata, group, archived)).orElse(Coverage.UNKNOWN);
    if (coverage.needsConsent(request.getRestoreMillis()) && !request.getAcceptsLoss()) {
      throw new RefusedException(
          problem(Cause.ARCHIVE_INCOMPLETE)
              .withDetail(coverage.describe(reach.end().timeMillis())));
    }
    return coverage;
  }

  /**
   * Returns the group whose commands would follow the archive's end: the latest one of this name if its timeline hasn't reached the
   * archive yet, and otherwise the writer of the chosen timeline.
   */
  private Optional<GroupRecord> source(Archives.Reach reach) {
    return named().stream()
        .filter(group -> isLive(group) || Coverage.endOf(group).getLastCommand() > 0)
        .max(
            Comparator.comparing(RestoreRequest::isLive)
                .thenComparing(GroupRecord::getDeletedMillis))
        .filter(latest ->
            request.getRestoreTimeline().isEmpty()
                && !reach.timelines().contains(latest.getTimeline()))
        .or(() ->
            named().stream()
                .filter(group -> group.getTimeline().equals(reach.timeline()))
                .findAny());
  }

  /** Until all hosts that may have a replica have confirmed a deletion, the group can be neither restored nor undeleted. */
  private void requireReplaceable(GroupRecord live) {
    List<String> silent =
        named().stream()
            .flatMap(group -> group.getHoldersList().stream())
            .filter(host -> !responsive.contains(host))
            .distinct()
            .toList();
    if (!request.hasReplaces()) {
      throw new RefusedException(
          problem(Cause.GROUP_EXISTS).withHosts(silent).withDetail(advice(silent)));
    } else if (request.getReplaces() != live.getId()) {
      throw Obstacles.invalid(request.getName() + " was replaced meanwhile");
    } else if (!isFinalized) {
      throw new RefusedException(problem(Cause.REPLACEMENT_UNFINALIZED));
    } else if (!silent.isEmpty()) {
      throw new RefusedException(problem(Cause.REPLACEMENT_NEEDS_HOSTS).withHosts(silent));
    }
  }

  private String advice(List<String> silent) {
    var restorable = archives.requireRestorable(request);
    return silent.isEmpty()
        ? "and its archive has the state of %s. Delete it before you restore it, or let the restore replace it (--replace)"
            .formatted(restorable)
        : "and %s couldn't confirm its deletion. Don't delete it yet. Start these hosts, and repeat the call"
            .formatted(silent);
  }

  private List<GroupRecord> named() {
    return metadata.named(request.getName()).toList();
  }

  private Problem problem(Cause cause) {
    return Problem.of(cause).withGroup(request.getName());
  }

  private static boolean isLive(GroupRecord group) {
    return group.getState() == State.LIVE;
  }
}
