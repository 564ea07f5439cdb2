package io.balsa.raft.server.admin;

import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Balancer;
import io.balsa.raft.server.metadata.Declarations;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the problems of a cluster in the reports of its hosts. Immutable. */
public final class Diagnosis {
  private final ClusterView view;
  private final Metadata metadata;
  private final GroupProblems groups;

  public Diagnosis(ClusterView view) {
    this.view = view;
    metadata = view.metadata();
    groups = new GroupProblems(view, metadata);
  }

  /** Returns what keeps the cluster from being ready. */
  public List<Problem> obstacles() {
    List<Problem> problems = new ArrayList<>();
    if (metadata.isBlank()) {
      addStart(problems);
    }
    addRivalRecoveries(problems);
    HostProblems hosts = new HostProblems(view, metadata);
    metadata.hosts().values().forEach(host -> problems.addAll(hosts.of(host)));
    problems.addAll(new AddressProblems(view).list());
    if (view.ready(Metadata.GROUP).isEmpty()) {
      problems.addAll(DuplicateHosts.emptyOnes(view));
    }
    metadata.unpurged().stream()
        .filter(group -> !view.isLeftOut(group))
        .forEach(group -> problems.addAll(groups.of(group)));
    for (GroupRecord group : metadata.groups().values()) {
      if (group.getState() != State.LIVE && group.getHoldersCount() > 0) {
        problems.add(
            Problem.of(Cause.DELETION_PENDING)
                .withGroup(group.getName())
                .withHosts(group.getHoldersList()));
      }
    }
    BackupProblems backups = new BackupProblems(view, metadata);
    Restores.pending(metadata).forEach(attempt -> problems.addAll(backups.ofPending(attempt)));
    if (problems.isEmpty() && isAboutToMove()) {
      problems.add(Problem.of(Cause.UNBALANCED));
    }
    if (metadata.version() > 0) {
      addConfiguredChanges(problems);
    }
    return List.copyOf(problems);
  }

  /** Returns the problems of one group, also if the cluster's readiness {@linkplain ClusterView#isLeftOut ignores} it. */
  public List<Problem> of(GroupRecord group) {
    return Stream.of(
            groups.of(group),
            groups.revertedMoves(group),
            new BackupProblems(view, metadata).of(group))
        .flatMap(List::stream)
        .toList();
  }

  /** Explains each group that a host declares, and that doesn't exist. */
  public List<Problem> absentGroups() {
    List<HostReport> hosts =
        staying().stream().filter(host -> !metadata.host(host.getName()).getWitness()).toList();
    SortedSet<String> automatic = new TreeSet<>();
    hosts.forEach(host -> automatic.addAll(host.getConfiguredGroupsList()));
    SortedSet<String> absent = new TreeSet<>(automatic);
    hosts.forEach(host -> absent.addAll(host.getMachinesMap().keySet()));
    absent.removeAll(metadata.isBlank() ? Set.copyOf(absent) : metadata.liveNames());
    Declarations declarations = new Declarations(metadata);
    List<Problem> problems = new ArrayList<>();
    for (String name : absent) {
      List<String> lacking =
          hosts.stream()
              .filter(host -> !host.getConfiguredGroupsList().contains(name))
              .map(HostReport::getName)
              .toList();
      problems.add(
          automatic.contains(name)
              ? declarations.whyAbsent(name, lacking)
              : declarations.whyUnimported(name));
    }
    return problems;
  }

  private List<HostReport> staying() {
    return view.reports().values().stream()
        .filter(host -> !metadata.host(host.getName()).getLeaving())
        .toList();
  }

  /** Explains why no host knows any metadata. For a cluster that is clearly new, omits the advice on lost data. */
  private void addStart(List<Problem> problems) {
    List<Copy> copies = view.copies(Metadata.GROUP);
    if (view.reports().isEmpty()) {
      problems.add(view.explain(Cause.NO_HOST_ANSWERS));
    } else if (copies.stream()
        .allMatch(copy -> copy.isUnusedFirstVoter() || !copy.report().getLeader().isEmpty())) {
      problems.add(Problem.of(Cause.CLUSTER_STARTING));
    } else {
      problems.add(missingMetadata());
      copies.stream()
          .filter(copy -> copy.report().getLastIndex() == 0)
          .forEach(
              copy -> problems.add(Problem.of(Cause.HOST_WITHOUT_METADATA).withHost(copy.host())));
    }
    copies.forEach(copy -> problems.addAll(groups.ofReplica(Metadata.NAME, copy)));
  }

  /** Advises a recovery only if all seeds of the hosts have answered. */
  private Problem missingMetadata() {
    List<String> silent =
        view.reports().values().stream()
            .flatMap(host -> host.getSeedsMap().values().stream())
            .filter(endpoint ->
                view.silences().get(endpoint) instanceof Problem why
                    && (why.cause() == Cause.HOST_UNREACHABLE || why.cause() == Cause.HOST_DOWN))
            .distinct()
            .sorted()
            .toList();
    return Problem.of(Cause.METADATA_MISSING)
        .withEndpoints(silent)
        .withDetail(
            silent.isEmpty()
                ? "If this lasts while all hosts with data run, call recover"
                : silent + " don't answer, and may have it. Start them, and check the network");
  }

  private void addRivalRecoveries(List<Problem> problems) {
    Collection<List<String>> sides =
        view.ready(Metadata.GROUP).stream()
            .collect(
                Collectors.groupingBy(
                    Copy::timeline,
                    LinkedHashMap::new,
                    Collectors.mapping(Copy::host, Collectors.toList())))
            .values();
    if (sides.size() > 1) {
      problems.add(
          Problem.of(Cause.RECOVERIES_DIFFER)
              .withHosts(sides.stream().skip(1).flatMap(List::stream).toList())
              .withDetail(sides.stream().map(List::toString).collect(Collectors.joining(" and "))));
    }
  }

  /** Returns whether the leader of the metadata group is about to move replicas or leaders. */
  private boolean isAboutToMove() {
    Placement placement = new Placement(metadata, host -> true);
    return metadata.live().stream()
            .anyMatch(group -> !placement.repaired(group).equals(group.getPlacesList()))
        || !new Balancer(metadata, placement).nextSteps().isEmpty();
  }

  /**
   * Adds the changes of groups and hosts that all hosts' configurations ask for, but that haven't happened yet. A rolling update
   * can therefore wait for readiness between its restarts.
   */
  private void addConfiguredChanges(List<Problem> problems) {
    List<HostReport> staying = staying();
    absentGroups().stream()
        .filter(absence ->
            absence.cause() == Cause.GROUP_MISSING || absence.cause() == Cause.GROUP_REDECLARED)
        .forEach(problems::add);
    common(staying.stream().map(HostReport::getWantedHostsList)).stream()
        .filter(name -> metadata.host(name).getLeaving())
        .forEach(name -> problems.add(Problem.of(Cause.HOST_NOT_ADDED).withHost(name)));
    for (HostReport host : staying) {
      host.getMachinesMap()
          .forEach((name, machine) -> {
            if (!machine.getFailure().isEmpty() && metadata.named(name).findAny().isEmpty()) {
              problems.add(
                  Problem.of(Cause.MACHINE_FAILED)
                      .withHost(host.getName())
                      .withGroup(name)
                      .withDetail(machine.getFailure()));
            }
          });
      if (staying.stream()
          .map(HostReport::getWantedHostsList)
          .noneMatch(wanted -> wanted.isEmpty() || wanted.contains(host.getName()))) {
        problems.add(Problem.of(Cause.HOST_NOT_LEAVING).withHost(host.getName()));
      }
    }
  }

  /** Returns the names that all lists contain; none if there is no list. */
  private static SortedSet<String> common(Stream<List<String>> lists) {
    return lists
        .map(TreeSet::new)
        .reduce((all, next) -> {
          all.retainAll(next);
          return all;
        })
        .orElseGet(TreeSet::new);
  }
}
