package io.balsa.raft.server.admin;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The status reports of all hosts that answer, collected at about the same time. Immutable once all reports are added.
 *
 * @param reports the reports of the hosts of the client's cluster, by name
 * @param replicas the replicas in these reports, by group and host
 * @param endpoints the endpoint at which each of them has answered
 * @param duplicates the reports that are ignored because a more credible one has the same name, by endpoint
 * @param silences why other endpoints haven't contributed
 * @param relayed the endpoints whose reports the client has got only through a gateway
 * @param gateways the endpoints of the hosts that the client reaches, and that pass requests on
 */
public record ClusterView(
    SortedMap<String, HostReport> reports,
    Map<Long, SortedMap<String, Copy>> replicas,
    Map<String, String> endpoints,
    SortedMap<String, HostReport> duplicates,
    SortedMap<String, Problem> silences,
    Set<String> relayed,
    List<String> gateways) {
  /**
   * The largest difference between two terms that elections can explain. Terms that are further apart come from different
   * recoveries (decision 75).
   */
  private static final long ELECTIONS_MAX = 100_000_000;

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
        new HashSet<>(),
        new ArrayList<>());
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

  void addSilence(String endpoint, Problem why) {
    silences.put(endpoint, why.withEndpoint(endpoint));
  }

  /** Returns why a host has no report. */
  public Problem silenceOf(HostRecord host) {
    String endpoint = host.getEndpoint();
    if (endpoint.isEmpty()) {
      return Problem.of(Cause.HOST_WITHOUT_ENDPOINT);
    }
    Problem silence =
        silences.getOrDefault(
            endpoint, Problem.of(Cause.OTHER_HOST_ANSWERS).withEndpoint(endpoint));
    // The hosts of another cluster must all be stopped together, because an emptied host can rejoin
    // that cluster through any of its seeds, also one that was removed from this cluster.
    Stream<String> foreign =
        silences.entrySet().stream()
            .filter(other -> other.getValue().cause() == Cause.OTHER_CLUSTER)
            .map(Map.Entry::getKey);
    return silence.cause() == Cause.OTHER_CLUSTER
        ? silence.withEndpoints(Stream.concat(Stream.of(endpoint), foreign).distinct().toList())
        : silence;
  }

  /** Returns a problem that lists the endpoints without a report, with the reasons. */
  Problem explain(Cause cause) {
    return Problem.of(cause)
        .withEndpoints(silences.keySet())
        .withDetail(silences.values().toString());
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

  /** Returns the host that has just confirmed a linearizable read of the group, if it has given no report itself. */
  public Optional<String> silentLeader(long group) {
    return ready(group).stream()
        .filter(copy -> !copy.report().getWitness())
        .map(copy -> copy.report().getLeader())
        .filter(host -> !host.isEmpty() && !reports.containsKey(host))
        .findAny();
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

  /** Returns the membership of the group's newest replica. */
  public Membership membership(long group) {
    return copies(group).stream()
        .filter(Copy::hasData)
        .max(Comparator.comparing(Copy::last))
        .map(Copy::membership)
        .orElse(Membership.NONE);
  }
}
