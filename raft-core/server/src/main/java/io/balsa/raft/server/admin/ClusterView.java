package io.balsa.raft.server.admin;

import static io.balsa.raft.server.metadata.SettingNames.REFILL_SETTING;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Balancer;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status reports of all hosts that answer, collected at about the same time. Immutable once all reports are added.
 *
 * @param reports the reports of the hosts of the client's cluster, by name
 * @param replicas the replicas in these reports, by group and host
 * @param endpoints the endpoint at which each of them has answered
 * @param duplicates the reports that are ignored because a more credible one has the same name, by endpoint
 * @param problems why other endpoints haven't contributed
 * @param foreign the endpoints in {@code problems} at which another cluster has answered last
 */
public record ClusterView(
    SortedMap<String, HostReport> reports,
    Map<Long, SortedMap<String, Copy>> replicas,
    Map<String, String> endpoints,
    SortedMap<String, HostReport> duplicates,
    SortedMap<String, String> problems,
    SortedSet<String> foreign) {
  /**
   * The largest difference between two terms that elections can explain. Terms that are further apart come from different
   * recoveries (decision 75).
   */
  private static final long ELECTIONS_MAX = 100_000_000;

  private static final String ADVICE_WITHOUT_LEADER =
      ". If this lasts while all hosts with data run, call recover";

  /** Orders the replicas of one group from the oldest data to the newest. */
  static final Comparator<ReplicaReport> BY_LOG =
      Comparator.comparingLong(ReplicaReport::getEpoch)
          .thenComparingLong(ReplicaReport::getLastTerm)
          .thenComparingLong(ReplicaReport::getLastIndex);

  /**
   * Ranks highest the process that the metadata group's leader serves, then the one with the newest metadata, and then one whose
   * directory hasn't just moved.
   */
  private static final Comparator<HostReport> CREDIBILITY =
      Comparator.comparing(
              (HostReport host) -> replicaOf(host, Metadata.GROUP),
              Comparator.comparing(ReplicaReport::getReady).thenComparing(BY_LOG))
          .thenComparing(host -> !host.getConfined());

  /** A host's report about one replica. */
  public record Copy(HostReport source, ReplicaReport report) {
    public String host() {
      return source.getName();
    }

    /**
     * Returns whether this replica's host is a voter in the membership, and the membership records either its present data
     * directory or none.
     */
    boolean isVoterIn(Membership members) {
      NodeId id = NodeId.of(host());
      return members.isVoter(id)
          && members.directories().getOrDefault(id, source.getDirectory()) == source.getDirectory();
    }

    String timeline() {
      return GroupTags.of(membership()).getTimeline();
    }

    /**
     * Returns whether this replica has an empty log, but has kept a term from another recovery, far above the term of {@code
     * other}.
     */
    boolean hasKeptTermBeyond(Copy other) {
      return report.getLastIndex() == 0
          && report.getTerm() - other.report.getTerm() > ELECTIONS_MAX;
    }

    public boolean hasDiverged() {
      return !report.getDivergence().isEmpty();
    }

    /**
     * Returns whether this replica is an initial voter of its group, and has no entry yet. False for a replica that was emptied,
     * because it knows no voters.
     */
    boolean isUnusedFirstVoter() {
      return report.getFailure().isEmpty() && report.getLastIndex() == 0 && isVoterIn(membership());
    }

    boolean hasData() {
      return report.getFailure().isEmpty() && !report.getBlank();
    }

    boolean isWitness() {
      return report.getWitness() || membership().voters().isEmpty();
    }

    Membership membership() {
      return Membership.decode(Protobuf.unwrap(report.getMembership()));
    }

    EntryId lastForVoting() {
      return new EntryId(report.getVotingTerm(), report.getVotingIndex());
    }

    EntryId last() {
      return new EntryId(report.getLastTerm(), report.getLastIndex());
    }
  }

  /** Creates a view without reports. */
  ClusterView() {
    this(
        new TreeMap<>(),
        new HashMap<>(),
        new HashMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeSet<>());
  }

  /**
   * Adds a report, unless a more credible one has the same name. Two processes can answer under one name, for example if a
   * directory of that host still runs at another address.
   */
  void add(String endpoint, HostReport host) {
    if (CREDIBILITY.compare(host, reports.getOrDefault(host.getName(), host)) < 0) {
      duplicates.put(endpoint, host);
      return;
    }
    HostReport replaced = reports.put(host.getName(), host);
    if (replaced != null) {
      duplicates.put(endpoints.get(host.getName()), replaced);
      replicas.values().forEach(copies -> copies.remove(host.getName()));
    }
    endpoints.put(host.getName(), endpoint);
    for (ReplicaReport replica : host.getReplicasList()) {
      replicas
          .computeIfAbsent(replica.getGroup(), group -> new TreeMap<>())
          .put(host.getName(), new Copy(host, replica));
    }
  }

  /** Returns the host's report about its replica of the group; an empty report if it has none. */
  static ReplicaReport replicaOf(HostReport host, long group) {
    return host.getReplicasList().stream()
        .filter(replica -> replica.getGroup() == group)
        .findAny()
        .orElse(ReplicaReport.getDefaultInstance());
  }

  /** Returns the newest copy of the metadata. */
  public Metadata metadata() {
    return copies(Metadata.GROUP).stream()
        .max(
            Comparator.comparing((Copy copy) -> copy.report().getReady())
                .thenComparing(copy -> copy.report().getEpoch())
                .thenComparing(copy -> copy.source().getMetadata().getVersion()))
        .map(copy -> Metadata.of(copy.source().getMetadata()))
        .orElse(Metadata.EMPTY);
  }

  /** Returns the endpoints of the hosts whose metadata a linearizable read has confirmed. */
  public List<String> current() {
    return readyEndpoints(Metadata.GROUP);
  }

  public List<String> readyEndpoints(long group) {
    return ready(group).stream()
        .map(copy -> Objects.requireNonNull(endpoints.get(copy.host())))
        .toList();
  }

  public List<String> readyHosts(long group) {
    return ready(group).stream().filter(copy -> !copy.hasDiverged()).map(Copy::host).toList();
  }

  public List<Copy> ready(long group) {
    return copies(group).stream().filter(copy -> copy.report().getReady()).toList();
  }

  /** Returns the replicas of the metadata group that can't follow its leader, because a recovery has replaced their history. */
  List<Copy> leftBehind() {
    List<Copy> ready = ready(Metadata.GROUP);
    return copies(Metadata.GROUP).stream()
        .filter(copy -> copy.hasData() && copy.report().getLeader().isEmpty())
        .filter(copy ->
            !ready.isEmpty()
                && ready.stream()
                    .allMatch(other ->
                        other.report().getEpoch() >= copy.report().getEpoch()
                            && !other.timeline().equals(copy.timeline())
                            && !copy.hasKeptTermBeyond(other)))
        .toList();
  }

  public List<Copy> copies(long group) {
    return List.copyOf(replicas.getOrDefault(group, Collections.emptySortedMap()).values());
  }

  public long cluster() {
    return reports.values().stream().mapToLong(HostReport::getCluster).findAny().orElse(0);
  }

  /** Returns the replica that leads the group, if a linearizable read has confirmed it. */
  public Optional<Copy> leader(long group) {
    return ready(group).stream()
        .filter(copy -> copy.report().getLeader().equals(copy.host()))
        .findAny();
  }

  /** Returns what keeps the cluster from being ready, in sentences for operators. */
  public List<String> pending() {
    Metadata metadata = metadata();
    List<String> pending = new ArrayList<>();
    if (metadata.isBlank()) {
      addStart(pending);
    }
    Collection<List<String>> sides =
        ready(Metadata.GROUP).stream()
            .collect(
                Collectors.groupingBy(
                    Copy::timeline,
                    LinkedHashMap::new,
                    Collectors.mapping(Copy::host, Collectors.toList())))
            .values();
    if (sides.size() > 1) {
      pending.add(
          sides.stream().map(List::toString).collect(Collectors.joining(" and "))
              + " follow different recoveries. Keep one side, and start the other hosts with empty directories");
    }
    metadata.hosts().values().forEach(host -> addPending(metadata, host, pending));
    pending.addAll(new AddressProblems(this).list());
    if (ready(Metadata.GROUP).isEmpty()) {
      pending.addAll(DuplicateHosts.emptyOnes(this));
    }
    metadata.unpurged().stream()
        .filter(group -> !isLeftOut(group))
        .forEach(group -> addPending(metadata, group, pending));
    for (GroupRecord group : metadata.groups().values()) {
      if (group.getState() != State.LIVE && group.getHoldersCount() > 0) {
        pending.add(
            group.getHoldersList() + " haven't stopped the deleted group " + group.getName());
      }
    }
    // The cluster isn't ready while replicas or leaders still need to move, because the leader of
    // the metadata group is about to move them.
    Placement placement = new Placement(metadata, host -> true);
    if (pending.isEmpty()
        && (metadata.live().stream()
                .anyMatch(group -> !placement.repaired(group).equals(group.getPlacesList()))
            || !new Balancer(metadata, placement).nextSteps().isEmpty())) {
      pending.add("the groups aren't spread evenly yet");
    }
    if (metadata.version() > 0) {
      addConfiguredChanges(metadata, pending);
    }
    return pending;
  }

  /** Explains why no host knows any metadata. For a cluster that is clearly new, omits the advice on lost data. */
  private void addStart(List<String> pending) {
    List<Copy> copies = copies(Metadata.GROUP);
    if (reports.isEmpty()) {
      pending.add(
          "no host of a cluster answers. If this is a new installation, call bootstrap: "
              + problems);
    } else if (copies.stream()
        .allMatch(copy -> copy.isUnusedFirstVoter() || !copy.report().getLeader().isEmpty())) {
      pending.add("the cluster is starting, which needs a majority of its first hosts");
    } else {
      pending.add("the cluster is starting, or has lost its metadata" + ADVICE_WITHOUT_LEADER);
      for (Copy copy : copies) {
        if (copy.report().getLastIndex() == 0) {
          pending.add(
              copy.host()
                  + " has no metadata. Unless the cluster is new, its seeds must name a running host with data");
        }
      }
    }
    copies.forEach(copy -> addProblem(Metadata.NAME, copy, pending));
  }

  /** Returns whether so many replicas have stopped that the group can't serve. */
  public boolean hasFailed(GroupRecord group) {
    return group.getState() == State.LIVE
        && new Stops(group).hasFailed()
        && leader(group.getId()).isEmpty();
  }

  /**
   * Returns whether the cluster's readiness ignores this group: the group has failed, so waiting wouldn't help, and no restart
   * has caused the failure.
   */
  public boolean isLeftOut(GroupRecord group) {
    return hasFailed(group) && new Stops(group).hasFailedInService();
  }

  /**
   * Returns the problems of one group as sentences for operators, also if the cluster's readiness {@linkplain #isLeftOut ignores}
   * it.
   */
  public List<String> problemsOf(Metadata metadata, GroupRecord group) {
    List<String> sentences = new ArrayList<>();
    addPending(metadata, group, sentences);
    for (String host : group.getFailedTargetsList()) {
      if (group.getState() == State.LIVE
          && metadata.hosts().containsKey(host)
          && !group.getHoldersList().contains(host)) {
        sentences.add(
            "the move of %s to %s was reverted, because the replica stopped there. See this host's log. It gets no further share until its restart, or for ten minutes"
                .formatted(group.getName(), host));
      }
    }
    return List.copyOf(sentences);
  }

  /**
   * Adds the changes of groups and hosts that all hosts' configurations ask for, but that haven't happened yet. A rolling update
   * can therefore wait for readiness between its restarts.
   */
  private void addConfiguredChanges(Metadata metadata, List<String> pending) {
    List<HostReport> staying =
        reports.values().stream()
            .filter(host -> !metadata.host(host.getName()).getLeaving())
            .toList();
    Set<String> recorded =
        metadata.groups().values().stream().map(GroupRecord::getName).collect(Collectors.toSet());
    common(
            staying.stream()
                .filter(host -> !metadata.host(host.getName()).getWitness())
                .map(HostReport::getConfiguredGroupsList))
        .stream()
        .filter(name -> !recorded.contains(name))
        .forEach(name ->
            pending.add("the group " + name + " doesn't exist yet; if it is archived, restore it"));
    common(staying.stream().map(HostReport::getWantedHostsList)).stream()
        .filter(name -> metadata.host(name).getLeaving())
        .forEach(name -> pending.add(name + " isn't a host yet"));
    for (HostReport host : staying) {
      host.getMachinesMap()
          .forEach((name, machine) -> {
            if (!machine.getFailure().isEmpty() && !recorded.contains(name)) {
              pending.add(host.getName() + ": " + machine.getFailure());
            }
          });
      if (staying.stream()
          .map(HostReport::getWantedHostsList)
          .noneMatch(wanted -> wanted.isEmpty() || wanted.contains(host.getName()))) {
        pending.add(host.getName() + " isn't leaving yet");
      }
    }
  }

  private void addPending(Metadata metadata, HostRecord host, List<String> pending) {
    HostReport report = reports.get(host.getName());
    if (host.getLeaving()) {
      pending.add(host.getName() + " is leaving" + whyItStays(metadata, host.getName()));
    }
    if (report == null && host.getEndpoint().isEmpty()) {
      pending.add(host.getName() + " has no endpoint since a move. If it is gone, remove it");
    } else if (report == null) {
      pending.add(
          host.getName()
              + " at "
              + host.getEndpoint()
              + ": "
              + problems.getOrDefault(host.getEndpoint(), "another host answers there")
              + (foreign.contains(host.getEndpoint()) ? adviceOnForeignHosts() : ""));
    } else if (waitsForItsVolume(report)) {
      pending.add(
          host.getName()
              + " has voted with another directory. Mount its volume. If the data is lost, restart it with "
              + REFILL_SETTING);
    } else if (leftBehind().stream().anyMatch(copy -> copy.source().equals(report))) {
      pending.add(host.getName() + " has missed a recovery; call recover again");
    } else if (current().isEmpty()) {
      addUnknownVoters(report, pending);
    } else if (report.getDirectory() != host.getDirectory()
        || !current().contains(endpoints.get(host.getName()))) {
      pending.add(
          host.getName()
              + " hasn't caught up with the metadata. With an empty directory, its seeds must name a running host");
    } else if (host.getReplaced()) {
      pending.add(host.getName() + " has a new directory, which not all groups have admitted yet");
    }
  }

  private boolean waitsForItsVolume(HostReport host) {
    return !host.getRefillsEmptyDirectory()
        && host.getReplicasList().stream()
            .filter(ReplicaReport::getBlank)
            .map(replica ->
                membership(replica.getGroup()).directories().get(NodeId.of(host.getName())))
            .anyMatch(recorded -> recorded != null && recorded != host.getDirectory());
  }

  private static String whyItStays(Metadata metadata, String host) {
    for (GroupRecord group : metadata.groupsThatNeed(host)) {
      if (group.getState() != State.LIVE) {
        return ", but may still serve the deleted group "
            + group.getName()
            + ". If it stays down for good, name it as lost in recover";
      } else if (group.getPlacesList().contains(host)) {
        return ", but no host can take its replicas. Add one, or lower the number of replicas";
      } else if (new Stops(group).hasFailed()) {
        return ", but keeps data of the failed group "
            + group.getName()
            + ". Mend or delete this group";
      }
    }
    return "";
  }

  /** Returns the membership of the group's newest replica. */
  public Membership membership(long group) {
    return newestMembership(copies(group));
  }

  private static Membership newestMembership(List<Copy> copies) {
    return copies.stream()
        .filter(Copy::hasData)
        .max(Comparator.comparing(Copy::last))
        .map(Copy::membership)
        .orElse(Membership.NONE);
  }

  /**
   * Reports the voters of the metadata group whose addition this host has missed. The host can't tell them from clients, and
   * refuses them until its seeds or a running peer name them.
   */
  private void addUnknownVoters(HostReport host, List<String> pending) {
    List<Copy> copies = copies(Metadata.GROUP);
    for (Copy own : copies) {
      if (own.source().equals(host) && own.hasData()) {
        Set<NodeId> unknown = new TreeSet<>(newestMembership(copies).voters());
        unknown.removeAll(own.membership().members());
        if (!unknown.isEmpty()) {
          pending.add(
              "%s has missed the addition of %s. Its seeds must name them"
                  .formatted(own.host(), unknown));
        }
      }
    }
  }

  /**
   * Returns the advice for a group without a leader. It names the voters that now run with another data directory than the newest
   * membership records.
   */
  private String adviceOnLostVoters(List<Copy> copies) {
    List<NodeId> lost = new ArrayList<>();
    newestMembership(copies)
        .directories()
        .forEach((voter, directory) -> {
          HostReport report = reports.get(voter.value());
          if (report != null && report.getDirectory() != directory) {
            lost.add(voter);
          }
        });
    for (NodeId voter : lost) {
      if (copies.stream()
          .anyMatch(copy ->
              copy.report().getLeader().equals(voter.value())
                  && !copy.host().equals(voter.value()))) {
        return " that answers. The directory of "
            + voter
            + " leads it at another address; move it back";
      }
    }
    return lost.isEmpty()
        ? ADVICE_WITHOUT_LEADER
        : ". " + lost + " have lost their data. If no majority with data can return, call recover";
  }

  /**
   * Returns the advice for hosts that belong to another cluster. They must all be stopped together, because an emptied host can
   * rejoin that cluster through any of its seeds, also one that was removed from this cluster.
   */
  private String adviceOnForeignHosts() {
    return ". Correct the address. If the other cluster's data isn't needed, stop all of "
        + foreign
        + ", and start them with empty directories";
  }

  /**
   * Reports the replicas that can't follow the leader because of a lost or abandoned recovery. A fenced replica needs a restart.
   * A replica with that recovery's higher term needs an empty directory, because terms never fall.
   */
  private void addLostRecoveries(GroupRecord group, Copy leader, List<String> pending) {
    for (Copy copy : copies(group.getId())) {
      ReplicaReport report = copy.report();
      if (copy.hasKeptTermBeyond(leader)) {
        pending.add(
            "%s has followed another recovery of %s. Start it with an empty directory"
                .formatted(copy.host(), group.getName()));
      } else if (report.getRemoved() && report.getReady() && copy.isVoterIn(leader.membership())) {
        pending.add(
            "%s was fenced by a lost recovery of %s. Restart it"
                .formatted(copy.host(), group.getName()));
      }
    }
  }

  private void addPending(Metadata metadata, GroupRecord group, List<String> pending) {
    List<Copy> copies = copies(group.getId());
    Optional<Copy> leader = leader(group.getId());
    boolean isDeleted = group.getState() == State.DELETED;
    copies.stream()
        .filter(copy -> !isDeleted || !copy.report().getStall().isEmpty())
        .forEach(copy -> addProblem(group.getName(), copy, pending));
    copies.stream()
        .map(copy -> copy.report().getLeader())
        .distinct()
        .filter(host -> !host.isEmpty() && !metadata.hosts().containsKey(host))
        .forEach(host ->
            pending.add("%s leads %s, but isn't a host. Add it".formatted(host, group.getName())));
    leader.ifPresent(current -> addLostRecoveries(group, current, pending));
    // After an undeletion or a recovery, the group can still be assigned to hosts that were removed
    // meanwhile.
    List<String> removed =
        group.getPlacesList().stream().filter(host -> !metadata.hosts().containsKey(host)).toList();
    if (hasFailed(group)) {
      pending.add(
          "%s has failed on %s. Correct the cause and restart them, or delete the group"
              .formatted(group.getName(), new Stops(group).hosts()));
    }
    if (!isDeleted && awaitsImport(group)) {
      pending.add(
          "%s waits for its import on %s. If that was interrupted, repeat it, or delete the group"
              .formatted(group.getName(), group.getImporter()));
    } else if (!isDeleted && leader.isEmpty()) {
      pending.add(group.getName() + " has no leader" + adviceOnLostVoters(copies));
    } else if (!isDeleted && !removed.isEmpty()) {
      pending.add(
          "%s still has places on the removed hosts %s. If no host can take them, add one, or lower the number of replicas"
              .formatted(group.getName(), removed));
    } else if (!isDeleted && !Metadata.isSettled(group)) {
      pending.add(group.getName() + " is moving to " + group.getPlacesList());
    } else if (!isDeleted) {
      Membership members = leader.get().membership();
      List<String> behind = new ArrayList<>(group.getPlacesList());
      copies.stream()
          .filter(copy ->
              copy.report().getReady()
                  && copy.isVoterIn(members)
                  && members.directories().containsKey(NodeId.of(copy.host())))
          .forEach(copy -> behind.remove(copy.host()));
      if (!behind.isEmpty()) {
        pending.add(behind + " haven't caught up with " + group.getName());
      } else if (metadata.mustHandOver(group, leader.get().host())) {
        pending.add(
            "%s is handing %s over to %s"
                .formatted(leader.get().host(), group.getName(), group.getPlaces(0)));
      }
    }
  }

  private boolean awaitsImport(GroupRecord group) {
    return !group.getImporter().isEmpty()
        && !Metadata.hasEverSettled(group)
        && copies(group.getId()).stream().noneMatch(Copy::hasData);
  }

  private void addProblem(String group, Copy copy, List<String> pending) {
    String replica = "the replica of " + group + " on " + copy.host();
    if (!copy.report().getFailure().isEmpty()) {
      pending.add(replica + " has stopped: " + copy.report().getFailure());
      if (!ready(Metadata.GROUP).isEmpty() && !metadata().hosts().containsKey(copy.host())) {
        // The host isn't in the metadata, so no leader contacts it, and its replica would wait for
        // a repair forever.
        pending.add(
            copy.host()
                + " is no host of the cluster. Stop it. To add "
                + copy.host()
                + ", start it with an empty directory");
      }
    } else if (!copy.report().getStall().isEmpty()) {
      pending.add(replica + " is stalled: " + copy.report().getStall());
    } else if (!copy.report().getProblem().isEmpty()) {
      pending.add(replica + " takes no part: " + copy.report().getProblem());
    } else if (copy.hasDiverged()) {
      pending.add(replica + " has diverged: " + copy.report().getDivergence());
    } else if (copy.report().getComparing() && copy.report().getReady()) {
      pending.add(replica + " hasn't been compared with the others yet");
    } else if (!copy.report().getLostHistory().isEmpty()
        && copy.report().getLeader().equals(copy.host())) {
      pending.add("each replica of " + group + " has diverged: " + copy.report().getLostHistory());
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
