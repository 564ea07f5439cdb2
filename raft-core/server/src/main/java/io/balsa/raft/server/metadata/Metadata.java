package io.balsa.raft.server.metadata;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts and groups of a cluster, as its metadata group has recorded them (decision 77). Immutable.
 *
 * @param version the number of changes so far
 * @param administered the version after the last change by an administrator
 * @param replicas the wanted number of voters in each group
 * @param factoryVersion the finalized version of {@code RaftServer.Builder.groups}; empty until a host with a factory has started
 * @param declaredVersions the same for each declared name; see {@link #firstVersion}
 */
public record Metadata(
    long version,
    long administered,
    int replicas,
    OptionalInt factoryVersion,
    SortedMap<String, Integer> declaredVersions,
    SortedMap<String, HostRecord> hosts,
    SortedMap<Long, GroupRecord> groups) {
  public static final Metadata EMPTY =
      new Metadata(0, 0, 0, OptionalInt.empty(), new TreeMap<>(), new TreeMap<>(), new TreeMap<>());

  /** The id of the metadata group, which has a record like any other group. Every host that isn't one of its voters is a learner. */
  public static final long GROUP = 0;

  public static final String NAME = "balsa.metadata";

  private static final int REPLICAS_MAX = 9;

  public static int checkReplicas(int count) {
    if (count < 1 || count > REPLICAS_MAX) {
      throw new IllegalArgumentException(
          "the number of replicas must be 1 to " + REPLICAS_MAX + ", but is " + count);
    }
    return count;
  }

  public static long epochOf(NodeStatus status) {
    return new EntryId(status.term(), 0).epoch();
  }

  public static Metadata of(MetadataChange snapshot) {
    return EMPTY.with(snapshot, snapshot.getVersion());
  }

  MetadataChange toSnapshot() {
    MetadataChange.Builder snapshot = change();
    factoryVersion.ifPresent(snapshot::setFactoryVersion);
    return snapshot
        .putAllDeclaredVersions(declaredVersions)
        .setAdministered(administered)
        .setReplicas(replicas)
        .addAllHosts(hosts.values())
        .addAllGroups(groups.values())
        .build();
  }

  /**
   * Returns the metadata for a status report. Omits the purged groups, whose number has no bound, unless a host declares them or
   * must still stop them. Keeps the last failed restore of each name, for its caller.
   */
  public MetadataChange toReport() {
    Set<String> declared =
        hosts.values().stream()
            .flatMap(host -> host.getDeclaredGroupsList().stream())
            .collect(Collectors.toSet());
    Map<String, Long> lastFailures =
        groups.values().stream()
            .filter(group -> group.getRestore().getPhase() == Phase.FAILED)
            .collect(
                Collectors.toMap(GroupRecord::getName, GroupRecord::getDeletedMillis, Math::max));
    List<GroupRecord> shown =
        groups.values().stream()
            .filter(group ->
                group.getState() != State.PURGED
                    || group.getHoldersCount() > 0
                    || declared.contains(group.getName())
                    || Objects.equals(lastFailures.get(group.getName()), group.getDeletedMillis()))
            .toList();
    return toSnapshot().toBuilder().clearGroups().addAllGroups(shown).build();
  }

  /** Returns an empty change, which takes effect only if the metadata still has this version (compare-and-set). */
  public MetadataChange.Builder change() {
    return MetadataChange.newBuilder().setVersion(version);
  }

  /** Returns whether no change has been applied yet, so that there are neither hosts nor groups. */
  public boolean isBlank() {
    return version == 0;
  }

  /** Returns whether a leader of the group has ever reported that its replicas are on their assigned hosts. */
  public static boolean hasEverSettled(GroupRecord group) {
    return group.getSettled() > 0;
  }

  /** Returns whether a change has no content. */
  public static boolean isEmpty(MetadataChange.Builder change) {
    return !change.hasFactoryVersion()
        && change.getReplicas()
                + change.getDeclaredVersionsCount()
                + change.getHostsCount()
                + change.getGroupsCount()
                + change.getRemovedHostsCount()
            == 0;
  }

  /** Drops groups from the change until it fits into a command; a later change records them. A truncated change removes no hosts. */
  public static void truncate(MetadataChange.Builder change, int bytesMax) {
    for (MetadataChange whole = change.build();
        whole.getSerializedSize() > bytesMax;
        whole = change.build()) {
      if (whole.getGroupsCount() <= 1) {
        throw new InvalidConfigException(
            "the metadata needs a commandBytesMax of at least " + whole.getSerializedSize());
      }
      change
          .clearRemovedHosts()
          .clearGroups()
          .addAllGroups(whole.getGroupsList().subList(0, whole.getGroupsCount() / 2));
    }
  }

  public Metadata with(MetadataChange change, long newVersion) {
    SortedMap<String, HostRecord> newHosts = new TreeMap<>(hosts);
    change.getHostsList().forEach(host -> newHosts.put(host.getName(), host));
    change.getRemovedHostsList().forEach(newHosts::remove);
    SortedMap<Long, GroupRecord> newGroups = new TreeMap<>(groups);
    change.getGroupsList().forEach(group -> newGroups.put(group.getId(), group));
    SortedMap<String, Integer> newVersions = new TreeMap<>(declaredVersions);
    newVersions.putAll(change.getDeclaredVersionsMap());
    return new Metadata(
        newVersion,
        Math.max(administered, change.getAdministered()),
        change.getReplicas() == 0 ? replicas : change.getReplicas(),
        change.hasFactoryVersion() ? OptionalInt.of(change.getFactoryVersion()) : factoryVersion,
        newVersions,
        newHosts,
        newGroups);
  }

  /**
   * Returns the version with which a new group begins; empty until a host has registered its state machine. With a higher one, the
   * hosts couldn't be downgraded. With a lower one, commands would behave like old ones, and a later finalization would reset the
   * newer fields.
   */
  public OptionalInt firstVersion(String name, boolean isDeclared) {
    if (!isDeclared) {
      return factoryVersion;
    }
    Stream<Integer> former =
        named(name).filter(GroupRecord::hasVersion).map(GroupRecord::getVersion);
    return Stream.concat(former, Stream.ofNullable(declaredVersions.get(name)))
        .mapToInt(Integer::intValue)
        .max();
  }

  public Set<String> liveNames() {
    return live().stream().map(GroupRecord::getName).collect(Collectors.toSet());
  }

  public List<String> endpoints() {
    return hosts.values().stream()
        .map(HostRecord::getEndpoint)
        .filter(endpoint -> !endpoint.isEmpty())
        .toList();
  }

  /** Returns the record of a host. One that was removed counts as leaving. */
  public HostRecord host(String name) {
    return Objects.requireNonNullElseGet(
        hosts.get(name), () -> HostRecord.newBuilder().setName(name).setLeaving(true).build());
  }

  public List<GroupRecord> live() {
    return groups.values().stream().filter(group -> group.getState() == State.LIVE).toList();
  }

  /** Returns the live and the deleted groups, sorted by name. */
  public List<GroupRecord> unpurged() {
    return groups.values().stream()
        .filter(group -> group.getState() != State.PURGED && !Restores.isAttempt(group))
        .sorted(Comparator.comparing(GroupRecord::getName))
        .toList();
  }

  /** @throws RefusedException if no live group has this name */
  public GroupRecord requireLive(String name) {
    return named(name)
        .filter(group -> group.getState() == State.LIVE)
        .findAny()
        .orElseThrow(() -> new RefusedException(Problem.of(Cause.NO_SUCH_GROUP).withGroup(name)));
  }

  /** Returns the group's assigned hosts that store its data, and so can lead it. */
  public List<String> dataPlaces(GroupRecord group) {
    return group.getPlacesList().stream().filter(place -> !host(place).getWitness()).toList();
  }

  /**
   * Returns whether a pinned leader or a drained host requires this leader to transfer the leadership to the group's preferred
   * leader.
   */
  public boolean mustHandOver(GroupRecord group, String leader) {
    String preferred = group.getPlaces(0);
    return !preferred.equals(leader)
        && !host(preferred).getDrained()
        && (host(leader).getDrained() || preferred.equals(group.getPinnedLeader()));
  }

  /** Returns the groups that have or had this name. */
  public Stream<GroupRecord> named(String name) {
    return groups.values().stream()
        .filter(group -> group.getName().equals(name) && !Restores.isAttempt(group));
  }

  /**
   * Returns the groups that keep a leaving host in the cluster. A removed host never learns of a deletion, so a deleted group counts
   * while the hosts that haven't stopped it may be a majority.
   */
  public List<GroupRecord> groupsThatNeed(String host) {
    return groups.values().stream()
        .filter(group -> group.getHoldersList().contains(host))
        .filter(group ->
            group.getState() == State.LIVE
                || !isSettled(group)
                || 2 * (group.getHoldersCount() + group.getUnconfirmedCount())
                    > group.getPlacesCount())
        .toList();
  }

  public static boolean isSettled(GroupRecord group) {
    return group.getSettled() == group.getGeneration();
  }
}
