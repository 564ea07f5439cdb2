package io.balsa.raft.server.admin;

import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Advises the operator when two processes answer under one host's name, and the view ignores one of them.
 *
 * <p>A recovery would miss the data of the ignored process. The search for such data compares all groups at once, because
 * stopping a process hides all its replicas.
 *
 * @param lost the hosts that the operator has given up, and whose data the recovery may therefore discard
 */
record DuplicateHosts(ClusterView view, Set<String> lost) {
  /**
   * Describes each process without data that has the name of one with data. If it runs where the others look for this host, it
   * receives the messages that the metadata group needs for an election.
   */
  static List<Problem> emptyOnes(ClusterView view) {
    return view.duplicates().entrySet().stream()
        .filter(duplicate -> isEmpty(duplicate.getValue()))
        .filter(duplicate -> !isEmpty(preferredTo(duplicate.getValue(), view)))
        .map(duplicate ->
            Problem.of(Cause.EMPTY_DUPLICATE)
                .withHost(duplicate.getValue().getName())
                .withEndpoint(duplicate.getKey()))
        .toList();
  }

  /** Tells the operator which process to stop; empty if no ignored process has data that all others lack. */
  Optional<Problem> obstacle() {
    return view.duplicates().entrySet().stream()
        .flatMap(duplicate -> advice(duplicate.getKey(), duplicate.getValue()).stream())
        .findFirst();
  }

  private Optional<Problem> advice(String ignoredAt, HostReport ignored) {
    String host = ignored.getName();
    HostReport preferred = preferredTo(ignored, view);
    String preferredAt = Objects.requireNonNull(view.endpoints().get(host));
    String onlyIgnored = liveGroups(ignored, copy -> mayBeOnlyNewest(copy, preferred));
    String onlyPreferred = liveGroups(preferred, copy -> mayBeOnlyNewest(copy, ignored));
    if (onlyIgnored.isEmpty()) {
      return Optional.empty();
    }

    String newer = "the one at %s may have newer data of %s".formatted(ignoredAt, onlyIgnored);
    Problem problem =
        onlyPreferred.isEmpty()
            ? Problem.of(Cause.STALE_DUPLICATE).withEndpoint(preferredAt).withDetail(newer)
            : Problem.of(Cause.DUPLICATES_DIFFER)
                .withEndpoints(List.of(ignoredAt, preferredAt))
                .withDetail(
                    "%s. But the one at %s may have the newest data of %s"
                        .formatted(newer, preferredAt, onlyPreferred));
    return Optional.of(problem.withHost(host));
  }

  /** Lists the live groups whose replica in this process meets the condition, separated by commas. */
  private String liveGroups(HostReport process, Predicate<Copy> condition) {
    Metadata metadata = view.metadata();
    return process.getReplicasList().stream()
        .filter(replica -> condition.test(new Copy(process, replica)))
        .map(replica -> recordOf(metadata, replica.getGroup()))
        .filter(group -> group.getState() == State.LIVE)
        .map(GroupRecord::getName)
        .collect(Collectors.joining(", "));
  }

  /** Returns whether the replica may have data that neither another host has, nor the other process of its name. */
  private boolean mayBeOnlyNewest(Copy copy, HostReport namesake) {
    long group = copy.report().getGroup();
    Copy counterpart = new Copy(namesake, ClusterView.replicaOf(namesake, group));
    if (!copy.report().getFailure().isEmpty()) {
      // A failed replica reports no log. If both have failed, this may be one process with two
      // endpoints, and the recovery waits for the failed replica anyway.
      return view.ready(group).isEmpty() && counterpart.report().getFailure().isEmpty();
    }
    Stream<Copy> others =
        Stream.concat(
            view.copies(group).stream()
                .filter(other -> !other.host().equals(copy.host()) && !lost.contains(other.host())),
            Stream.of(counterpart));
    return hasEntries(copy) && others.noneMatch(other -> canReplace(other, copy));
  }

  /** Returns whether {@code substitute} is as new and as sound as {@code copy}. */
  private static boolean canReplace(Copy substitute, Copy copy) {
    ReplicaReport report = substitute.report();
    // A ready replica has all committed entries, even if its log was shorter when it reported.
    boolean isAsNew =
        ClusterView.BY_LOG.compare(report, copy.report()) >= 0
            || (report.getReady() && report.getEpoch() == copy.report().getEpoch());
    return isAsNew && hasEntries(substitute) && (!substitute.hasDiverged() || copy.hasDiverged());
  }

  private static boolean hasEntries(Copy copy) {
    return copy.report().getLastIndex() > 0 && copy.hasData() && !copy.isWitness();
  }

  /** Returns whether the process certainly has no entry. A failed replica reports no log, and so may have some. */
  private static boolean isEmpty(HostReport process) {
    return process.getReplicasList().stream()
        .allMatch(replica -> replica.getLastIndex() == 0 && replica.getFailure().isEmpty());
  }

  private static HostReport preferredTo(HostReport ignored, ClusterView view) {
    return Objects.requireNonNull(view.reports().get(ignored.getName()));
  }

  /** Returns the group's record. An unknown group counts as live, because metadata without a leader may be outdated. */
  private static GroupRecord recordOf(Metadata metadata, long group) {
    String name = group == Metadata.GROUP ? Metadata.NAME : "group " + group;
    return metadata
        .groups()
        .getOrDefault(group, GroupRecord.newBuilder().setName(name).setState(State.LIVE).build());
  }
}
