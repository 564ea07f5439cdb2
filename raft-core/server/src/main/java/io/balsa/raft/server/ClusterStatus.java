package io.balsa.raft.server;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.server.admin.ClusterView;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.admin.Diagnosis;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerReports;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The hosts and groups of a cluster at one moment. {@link #toString} formats them as tables. Immutable. */
public final class ClusterStatus {
  private final long cluster;
  private final int replicas;
  private final List<Host> hosts;
  private final List<Group> groups;
  private final List<Problem> obstacles;
  private final List<Problem> absentGroups;

  /** Whether a group serves. Later releases may add constants. */
  public enum Health {
    /** The group has a leader, and the replicas on all its assigned hosts have caught up. */
    HEALTHY,
    /** The group serves, but a replica doesn't answer, has stopped or diverged, or is still receiving its data. */
    DEGRADED,
    /** The group is deleted, or has no leader that answers and hasn't diverged. */
    UNAVAILABLE,
    /** The group's state machine has stopped on so many hosts that the remaining replicas are no majority. */
    FAILED
  }

  /** A host as the metadata records it, and whether it has answered. */
  public static final class Host {
    private final String name;
    private final String endpoint;
    private final Optional<String> zone;
    private final boolean answers;
    private final boolean isDown;
    private final boolean isWitness;
    private final boolean isLeaving;
    private final boolean isDrained;
    private final List<FormerData> formerData;

    private Host(ClusterView view, HostRecord host) {
      name = host.getName();
      endpoint = host.getEndpoint();
      zone = nonEmpty(host.getZone());
      answers = view.reports().containsKey(name);
      isDown = !answers && view.silenceOf(host).cause() == Cause.HOST_DOWN;
      isWitness = host.getWitness();
      isLeaving = host.getLeaving();
      isDrained = host.getDrained();
      formerData =
          view
              .reports()
              .getOrDefault(name, HostReport.getDefaultInstance())
              .getFormerList()
              .stream()
              .map(FormerReports::decode)
              .toList();
    }

    public String name() {
      return name;
    }

    public String endpoint() {
      return endpoint;
    }

    /** Returns the host's failure domain, such as a rack, if it has set one with {@link RaftServer.Builder#zone}. */
    public Optional<String> zone() {
      return zone;
    }

    /** Returns whether the host has answered the client, or another host that has asked for it. */
    public boolean answers() {
      return answers;
    }

    /** Returns whether another host has found that no process listens at its endpoint. A host that is merely silent may be running. */
    public boolean isDown() {
      return isDown;
    }

    public boolean isWitness() {
      return isWitness;
    }

    public boolean isLeaving() {
      return isLeaving;
    }

    /** Returns whether {@link RaftAdmin#drain} has told the cluster to move all leaderships away from this host. */
    public boolean isDrained() {
      return isDrained;
    }

    /** Returns the copies that the host keeps of replaced replicas, beginning with the oldest. Empty if it doesn't answer. */
    public List<FormerData> formerData() {
      return formerData;
    }

    private List<String> toRow() {
      String silence = isDown ? "down" : "silent";
      String state =
          (answers ? "up" : silence)
              + (isWitness ? ", witness" : "")
              + (isLeaving ? ", leaving" : "")
              + (isDrained ? ", drained" : "");
      return List.of(name, endpoint, state, zone.orElse("-"));
    }

    @Override
    public String toString() {
      return String.join(" ", toRow());
    }
  }

  /** A group, which may be deleted while its data is still kept. */
  public static final class Group {
    private final String name;
    private final List<String> places;
    private final List<String> ready;
    private final Optional<String> leader;
    private final Optional<String> pinnedLeader;
    private final Optional<Instant> deletedAt;
    private final Versions versions;
    private final List<Problem> problems;
    private final Health health;

    private Group(ClusterView view, Diagnosis diagnosis, GroupRecord group) {
      name = group.getName();
      places = List.copyOf(group.getPlacesList());
      ready = view.readyHosts(group.getId());
      leader =
          view.leader(group.getId()).map(Copy::host).or(() -> view.silentLeader(group.getId()));
      pinnedLeader = nonEmpty(group.getPinnedLeader());
      deletedAt =
          group.getState() == GroupRecord.State.DELETED
              ? Optional.of(Instant.ofEpochMilli(group.getDeletedMillis()))
              : Optional.empty();
      versions = view.membership(group.getId()).versions();
      problems = diagnosis.of(group);
      health = healthOf(view, group);
    }

    private static Health healthOf(ClusterView view, GroupRecord group) {
      if (view.hasFailed(group)) {
        return Health.FAILED;
      } else if (group.getState() == GroupRecord.State.LIVE
          && view.leader(group.getId()).isEmpty()
          && view.silentLeader(group.getId()).isPresent()) {
        return Health.DEGRADED;
      } else if (group.getState() != GroupRecord.State.LIVE
          || view.leader(group.getId()).filter(leader -> !leader.hasDiverged()).isEmpty()) {
        return Health.UNAVAILABLE;
      }
      return view.readyHosts(group.getId()).containsAll(group.getPlacesList())
          ? Health.HEALTHY
          : Health.DEGRADED;
    }

    public String name() {
      return name;
    }

    /** Returns the hosts that the cluster has chosen as this group's voters, beginning with the preferred leader. */
    public List<String> places() {
      return places;
    }

    /** Returns the hosts whose replicas have caught up. The metadata group has a replica on every host. */
    public List<String> ready() {
      return ready;
    }

    public Optional<String> leader() {
      return leader;
    }

    /** Returns the host that {@link RaftAdmin#transferLeadership} has chosen. */
    public Optional<String> pinnedLeader() {
      return pinnedLeader;
    }

    /** Returns the time of the deletion, which {@link RaftAdmin#undeleteGroup(String, Instant)} accepts. */
    public Optional<Instant> deletedAt() {
      return deletedAt;
    }

    /** Returns the version of the group, and those of its replicas; see {@link RaftAdmin#finalizeUpgrade}. */
    public Versions versions() {
      return versions;
    }

    /** Returns what is wrong or unfinished in this group. */
    public List<Problem> diagnosis() {
      return problems;
    }

    /** Returns the sentences of the {@link #diagnosis}. */
    public List<String> problems() {
      return sentences(problems);
    }

    public Health health() {
      return health;
    }

    public boolean isDeleted() {
      return deletedAt.isPresent();
    }

    private List<String> toRow() {
      return List.of(
          name,
          deletedAt.map(time -> "(deleted " + time + ")").or(this::leader).orElse("-")
              + pinnedLeader.map(host -> " (pinned to " + host + ")").orElse(""),
          String.join(",", places),
          String.join(",", ready),
          versions.finalized()
              + (versions.isUpgrading() ? ", upgrading: " + versions.members() : ""),
          isDeleted() ? "-" : health.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public String toString() {
      return String.join(" ", toRow());
    }
  }

  ClusterStatus(ClusterView view) {
    Metadata metadata = view.metadata();
    Diagnosis diagnosis = new Diagnosis(view);
    cluster = view.cluster();
    replicas = metadata.replicas();
    hosts = metadata.hosts().values().stream().map(host -> new Host(view, host)).toList();
    groups = metadata.unpurged().stream().map(group -> new Group(view, diagnosis, group)).toList();
    obstacles = diagnosis.obstacles();
    absentGroups = diagnosis.absentGroups();
  }

  private static List<String> sentences(List<Problem> problems) {
    return problems.stream().map(Problem::toString).toList();
  }

  private static Optional<String> nonEmpty(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }

  /** Returns the {@linkplain HostIdentity#cluster id of the cluster}; 0 if no host of a cluster has answered. */
  public long cluster() {
    return cluster;
  }

  /** Returns the wanted number of voters in each group that has no number of its own. */
  public int replicas() {
    return replicas;
  }

  public List<Host> hosts() {
    return hosts;
  }

  /** Returns the live and the deleted groups, sorted by name. */
  public List<Group> groups() {
    return groups;
  }

  /** Returns what keeps the cluster from being ready. */
  public List<Problem> obstacles() {
    return obstacles;
  }

  /** Returns the sentences of the {@link #obstacles}. */
  public List<String> pending() {
    return sentences(obstacles);
  }

  /** Returns the group with this name, unless it is deleted. */
  public Optional<Group> group(String name) {
    return groups.stream().filter(group -> group.name.equals(name) && !group.isDeleted()).findAny();
  }

  /** Returns the {@link #obstacles}, the problems of failed groups and of archives, reverted moves, and declared groups that don't exist. Empty if all is well. */
  public List<Problem> diagnosis() {
    return Stream.of(
            obstacles.stream(),
            groups.stream().flatMap(group -> group.problems.stream()),
            absentGroups.stream())
        .flatMap(problems -> problems)
        .distinct()
        .toList();
  }

  /** Returns the sentences of the {@link #diagnosis}. */
  public List<String> problems() {
    return sentences(diagnosis());
  }

  /**
   * Returns whether all hosts have joined, and all groups have caught up on their assigned hosts. A {@linkplain Health#FAILED
   * failed} group makes the cluster unready only if it has lost its majority through replicas that stopped just after their
   * start, as after a faulty upgrade.
   */
  public boolean isReady() {
    return obstacles.isEmpty();
  }

  @Override
  public String toString() {
    List<List<String>> hostRows =
        new ArrayList<>(List.of(List.of("HOST", "ENDPOINT", "STATE", "ZONE")));
    hosts.forEach(host -> hostRows.add(host.toRow()));
    List<List<String>> groupRows =
        new ArrayList<>(
            List.of(List.of("GROUP", "LEADER", "PLACES", "READY", "VERSION", "HEALTH")));
    groups.forEach(group -> groupRows.add(group.toRow()));
    String summary =
        "cluster %s, %d replicas: %s"
            .formatted(HostIdentity.format(cluster), replicas, isReady() ? "ready" : "not ready");
    return String.join(
        "\n\n",
        Stream.concat(
                Stream.of(summary),
                diagnosis().stream().map(problem -> problem + " (" + problem.cause() + ")"))
            .collect(Collectors.joining("\n- ")),
        table(hostRows),
        table(groupRows) + formerTable());
  }

  private String formerTable() {
    List<List<String>> rows =
        new ArrayList<>(
            List.of(
                List.of("FORMER DATA", "HOST", "GROUP", "REASON", "TIME", "KIB", "DELETED BY")));
    for (Host host : hosts) {
      for (FormerData data : host.formerData) {
        rows.add(
            List.of(
                data.name(),
                host.name,
                data.group().orElse("(all)"),
                data.reason().name().toLowerCase(Locale.ROOT),
                data.time().truncatedTo(ChronoUnit.SECONDS).toString(),
                Long.toString(Math.ceilDiv(data.sizeBytes(), 1024)),
                data.reason().awaitsOperator() ? "you" : "the host"));
      }
    }
    return rows.size() == 1 ? "" : "\n\n" + table(rows);
  }

  static String table(List<List<String>> rows) {
    String format =
        IntStream.range(0, rows.get(0).size())
            .mapToObj(column ->
                "%-"
                    + rows.stream().mapToInt(row -> row.get(column).length()).max().orElseThrow()
                    + "s")
            .collect(Collectors.joining("  "));
    return rows.stream()
        .map(row -> format.formatted(row.toArray()).stripTrailing())
        .collect(Collectors.joining("\n"));
  }
}
