package io.balsa.raft.server.admin;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides from the hosts' reports how to recover the groups that have lost their majority. A silent host counts as lost only if
 * the operator has named it.
 *
 * @param duplicateObstacle the result of {@link DuplicateHosts#obstacle}, which is the same for all groups
 */
public record Recovery(ClusterView view, Set<String> lost, Optional<Problem> duplicateObstacle) {
  public Recovery(ClusterView view, Set<String> lost) {
    this(view, lost, new DuplicateHosts(view, lost).obstacle());
  }

  /** The next action in the recovery of a group. */
  public sealed interface Step {}

  /** The group has a leader, and needs no further recovery. */
  public record Done() implements Step {}

  public record Wait(Problem reason) implements Step {}

  public record Send(String host, AdminRequest.Builder request) implements Step {}

  /** Describes a host that neither answers nor was named as lost. It blocks the recovery, because it may have the newest data. */
  public Optional<Problem> unexcusedSilence() {
    return view.metadata().hosts().values().stream()
        .filter(
            host -> !view.reports().containsKey(host.getName()) && !lost.contains(host.getName()))
        .findFirst()
        .map(host -> Problem.of(Cause.HOST_SILENT).withHost(host.getName()));
  }

  public Step next(long group, String name) {
    List<Copy> all = view.copies(group).stream().filter(Copy::hasData).toList();
    long epoch = all.stream().mapToLong(copy -> copy.report().getEpoch()).max().orElse(0);
    List<Copy> current = all.stream().filter(copy -> copy.report().getEpoch() == epoch).toList();
    if (current.stream().anyMatch(copy -> copy.report().getReady())) {
      // Only the metadata group's outdated replicas must be discarded explicitly. Replicas of other
      // groups learn from the metadata that a recovery has replaced their history.
      return view.leftBehind().stream()
          .filter(copy -> group == Metadata.GROUP)
          .findFirst()
          .<Step>map(
              old -> new Send(old.host(), AdminRequest.newBuilder().setDiscard(replica(old))))
          .orElseGet(Done::new);
    } else if (current.stream().anyMatch(copy -> !copy.report().getLeader().isEmpty())) {
      return new Wait(Problem.of(Cause.LEADER_STILL_HEARD).withGroup(name));
    }
    return duplicateObstacle
        .<Step>map(Wait::new)
        .orElseGet(() -> chooseSurvivor(group, name, current));
  }

  /**
   * Chooses the surviving replica, which all other replicas will copy, so it should not have diverged. If only a diverged replica
   * has the newest entries, the administrator must choose.
   */
  private Step chooseSurvivor(long group, String name, List<Copy> current) {
    List<Copy> candidates = current.stream().filter(copy -> !copy.isWitness()).toList();
    List<Copy> kept = candidates.stream().filter(copy -> !lost.contains(copy.host())).toList();
    if (candidates.stream().anyMatch(Copy::hasDiverged) && !kept.isEmpty()) {
      candidates = kept;
    }
    Optional<Copy> newest =
        candidates.stream()
            .max(Comparator.comparing(Copy::last).thenComparing(copy -> !copy.hasDiverged()));
    Optional<Copy> sound =
        candidates.stream()
            .filter(copy -> !copy.hasDiverged())
            .max(Comparator.comparing(Copy::last));
    if (newest.isPresent() && newest.get().hasDiverged() && sound.isPresent()) {
      return new Wait(
          Problem.of(Cause.NEWEST_DIVERGED)
              .withGroup(name)
              .withHosts(List.of(newest.get().host(), sound.get().host()))
              .withDetail(
                  "%s has the log of %s through entry %d, but has diverged; %s has it only through entry %d"
                      .formatted(
                          newest.get().host(),
                          name,
                          newest.get().last().index(),
                          sound.get().host(),
                          sound.get().last().index())));
    }
    return newest.isEmpty()
        ? new Wait(
            Problem.of(group == Metadata.GROUP ? Cause.METADATA_GONE : Cause.GROUP_DATA_GONE)
                .withGroup(name))
        : recoverFrom(newest.get(), current, name);
  }

  private Step recoverFrom(Copy survivor, List<Copy> copies, String name) {
    Membership members = survivor.membership();
    Set<String> withData =
        copies.stream()
            .filter(copy -> copy.isVoterIn(members))
            .map(Copy::host)
            .collect(Collectors.toSet());
    // Hosts whose replica has failed must also be named as lost, because they may be voters that
    // the survivor doesn't know of.
    Stream<String> failed =
        view.copies(survivor.report().getGroup()).stream()
            .filter(copy -> !copy.report().getFailure().isEmpty())
            .map(Copy::host);
    Stream<String> listed =
        members.members().stream()
            .filter(id -> members.isVoter(id) || !view.reports().containsKey(id.value()))
            .map(NodeId::value);
    List<String> unexcused =
        Stream.concat(listed, failed)
            .distinct()
            .filter(host -> !withData.contains(host) && !lost.contains(host))
            .toList();
    if (!unexcused.isEmpty()) {
      return new Wait(Problem.of(Cause.HOSTS_WITHOUT_DATA).withGroup(name).withHosts(unexcused));
    }
    if (copies.stream().anyMatch(candidate -> canBeElected(candidate, copies))) {
      return new Wait(
          Problem.of(Cause.ELECTION_POSSIBLE)
              .withGroup(name)
              .withHosts(members.voters().stream().map(NodeId::value).toList()));
    }
    return new Send(
        survivor.host(),
        AdminRequest.newBuilder()
            .setRecover(replica(survivor).setKnownEpoch(knownEpoch(survivor.report().getGroup()))));
  }

  /**
   * Returns the group's highest epoch in the metadata and in all reports. The survivor may have missed a recovery. If it reused
   * that recovery's epoch, it would count as a conflicting history, and be replaced.
   */
  private long knownEpoch(long group) {
    long recorded =
        view.metadata().groups().getOrDefault(group, GroupRecord.getDefaultInstance()).getEpoch();
    return view.copies(group).stream()
        .mapToLong(copy -> copy.report().getEpoch())
        .reduce(recorded, Math::max);
  }

  /**
   * Returns whether the candidate could win an election among these replicas. A replica that has, or has had, a longer log denies
   * its vote, also if it is a witness.
   */
  private static boolean canBeElected(Copy candidate, List<Copy> copies) {
    Membership members = candidate.membership();
    Predicate<NodeId> votes =
        id ->
            copies.stream()
                .anyMatch(copy ->
                    copy.host().equals(id.value())
                        && copy.isVoterIn(members)
                        && copy.lastForVoting().compareTo(candidate.last()) <= 0);
    return !candidate.isWitness()
        && !candidate.report().getRemoved()
        && votes.test(NodeId.of(candidate.host()))
        && isMajority(members.voters(), votes)
        && (!members.isJoint() || isMajority(members.outgoingVoters(), votes));
  }

  private static boolean isMajority(Set<NodeId> voters, Predicate<NodeId> condition) {
    return 2 * voters.stream().filter(condition).count() > voters.size();
  }

  static AdminRequest.Replica.Builder replica(Copy copy) {
    return AdminRequest.Replica.newBuilder()
        .setHost(copy.host())
        .setGroup(copy.report().getGroup())
        .setEpoch(copy.report().getEpoch())
        .setReportedNanos(copy.source().getNanos());
  }
}
