package io.balsa.raft.server.metadata;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the hosts (places) for the replicas of a new group, and for replacements. The {@link Balancer} improves the choice
 * later. Not thread-safe.
 */
public final class Placement {
  private final Metadata metadata;
  private final Predicate<String> isResponsive;
  private final Map<String, Integer> load = new HashMap<>();
  private final Map<String, Integer> leading = new HashMap<>();

  /** @param isResponsive only orders the candidate hosts for a new replica. An unresponsive host keeps its replicas */
  public Placement(Metadata metadata, Predicate<String> isResponsive) {
    this.metadata = metadata;
    this.isResponsive = isResponsive;
    metadata.live().stream()
        .filter(group -> group.getId() != Metadata.GROUP)
        .forEach(group -> count(group.getPlacesList(), 1));
  }

  /** Updates the hosts' replica counts for a group's newly assigned hosts, so that later choices see the new load. */
  void recount(GroupRecord group, List<String> places) {
    if (group.getId() != Metadata.GROUP) {
      count(group.getPlacesList(), -1);
      count(places, 1);
    }
  }

  private void count(List<String> places, int change) {
    places.forEach(host -> load.merge(host, change, Integer::sum));
    places.stream().limit(1).forEach(host -> leading.merge(host, change, Integer::sum));
  }

  /**
   * Returns the hosts for a new group's replicas, or empty while too few hosts have registered.
   *
   * @param required the hosts that must be among them
   */
  Optional<List<String>> forNewGroup(List<String> required) {
    long hosts = metadata.hosts().values().stream().filter(host -> !host.getLeaving()).count();
    List<String> places = fill(GroupRecord.getDefaultInstance(), required, metadata.replicas());
    boolean isComplete = places.size() == metadata.replicas() || candidates().count() == hosts;
    if (places.isEmpty() || !isComplete) {
      return Optional.empty();
    }
    places.sort(
        Comparator.comparing(this::isWitness)
            .thenComparing(this::isDrained)
            .thenComparing(this::isSilent)
            .thenComparing(this::leadershipsOf));
    count(places, 1);
    return Optional.of(places);
  }

  /**
   * Returns the hosts that a group should have: its present ones, adjusted to the wanted number of voters. Leaving hosts are
   * dropped as far as other hosts can replace them.
   */
  public List<String> repaired(GroupRecord group) {
    List<String> old = group.getPlacesList();
    int wanted = wantedVoters(group);
    List<String> places = new ArrayList<>(old);
    places.removeIf(host -> metadata.host(host).getLeaving());
    if (places.size() != wanted || places.stream().anyMatch(this::isWitness)) {
      places = fill(group, places, wanted);
    }
    for (String leaving : old) {
      if (!places.contains(leaving) && places.size() < Math.min(old.size(), wanted)) {
        places.add(leaving);
      }
    }
    places.sort(leaderFirst(group));
    if (!places.equals(old)) {
      recount(group, places);
    }
    return places;
  }

  /**
   * Returns the group's assigned hosts without the targets of moves that can't succeed. The group's former hosts take over, or
   * else other hosts. A target stays if no working host can replace it.
   *
   * @param isGone whether a host has been silent for so long that moves no longer wait for it
   */
  public List<String> withoutFailedTargets(GroupRecord group, Predicate<String> isGone) {
    Stops stops = new Stops(group);
    List<String> targets = targets(group);
    List<String> places = new ArrayList<>(group.getPlacesList());
    for (String place : group.getPlacesList()) {
      // Also checks hosts whose move has finished. A replica votes before it has applied the log,
      // so it can stop just after its move.
      boolean hasStopped = group.getGeneration() > 1 && stops.isOnArrival(place);
      if ((hasStopped || (targets.contains(place) && isGone.test(place))) && !stops.hasFailed()) {
        substitute(group, places, place).ifPresent(host -> places.set(places.indexOf(place), host));
      }
    }
    if (!places.equals(group.getPlacesList())) {
      places.sort(leaderFirst(group));
      recount(group, places);
    }
    return places;
  }

  /** Returns the hosts that a pending move adds to the group. */
  public static List<String> targets(GroupRecord group) {
    return group.getFormerPlacesCount() == 0
        ? List.of()
        : group.getPlacesList().stream()
            .filter(place -> !group.getFormerPlacesList().contains(place))
            .toList();
  }

  private Optional<String> substitute(GroupRecord group, List<String> places, String failed) {
    List<String> staying = places.stream().filter(place -> !place.equals(failed)).toList();
    return candidates()
        .filter(host ->
            !places.contains(host) && isWitness(host) == isWitness(failed) && mayRun(group, host))
        .min(
            Comparator.comparing((String host) -> !group.getFormerPlacesList().contains(host))
                .thenComparing(host -> inZoneOf(host, staying))
                .thenComparing(this::loadOf));
  }

  private boolean mayRun(GroupRecord group, String host) {
    return !isSilent(host)
        && new Stops(group).on(host).isEmpty()
        && !group.getFailedTargetsList().contains(host);
  }

  /**
   * Returns the number of voters that a group should have. A failed group doesn't grow: it can't fill new replicas, which would
   * only hide that its majority has stopped.
   */
  private int wantedVoters(GroupRecord group) {
    int wanted = group.getReplicas() == 0 ? metadata.replicas() : group.getReplicas();
    return new Stops(group).hasFailed() ? Math.min(wanted, group.getPlacesCount()) : wanted;
  }

  /** Orders hosts by their preference as the leader: data hosts first, then hosts that aren't drained, then the pinned leader. */
  Comparator<String> leaderFirst(GroupRecord group) {
    return Comparator.comparing(this::isWitness)
        .thenComparing(this::isDrained)
        .thenComparing(host -> !host.equals(group.getPinnedLeader()));
  }

  /**
   * Chooses the hosts of a group. Prefers data hosts, then its present hosts, then the pinned leader, then working hosts, then
   * other zones, then hosts with few replicas.
   */
  private List<String> fill(GroupRecord group, List<String> present, int wanted) {
    Set<String> hosts = new LinkedHashSet<>(present);
    candidates().sorted(Comparator.comparing(this::loadOf)).forEach(hosts::add);
    long dataHosts = hosts.stream().filter(host -> !isWitness(host)).count();
    List<String> places = new ArrayList<>();
    Comparator<String> preference =
        Comparator.comparing(this::isWitness)
            .thenComparing(host -> !present.contains(host))
            .thenComparing(host -> !host.equals(group.getPinnedLeader()))
            .thenComparing(host -> !mayRun(group, host))
            .thenComparing(host -> inZoneOf(host, places));
    // At most half of the voters can be witnesses.
    while (places.size() < Math.min(Math.min(wanted, hosts.size()), 2 * dataHosts)) {
      places.add(
          hosts.stream().filter(host -> !places.contains(host)).min(preference).orElseThrow());
    }
    hosts.retainAll(places);
    return new ArrayList<>(hosts);
  }

  /** Returns how many of the other hosts share this host's zone. */
  long inZoneOf(String host, List<String> others) {
    String zone = metadata.host(host).getZone();
    return zone.isEmpty()
        ? 0
        : others.stream().filter(other -> metadata.host(other).getZone().equals(zone)).count();
  }

  /**
   * Returns the group's record with newly assigned hosts, and increments its generation. Unpins the leader if it isn't among
   * these hosts.
   */
  public static GroupRecord withPlaces(GroupRecord group, List<String> places) {
    SortedSet<String> holders = new TreeSet<>(group.getHoldersList());
    holders.addAll(places);
    return group.toBuilder()
        .clearFormerPlaces()
        .addAllFormerPlaces(
            Metadata.isSettled(group) ? group.getPlacesList() : group.getFormerPlacesList())
        .clearPlaces()
        .addAllPlaces(places)
        .clearHolders()
        .addAllHolders(holders)
        .setPinnedLeader(places.contains(group.getPinnedLeader()) ? group.getPinnedLeader() : "")
        .setGeneration(group.getGeneration() + 1)
        .build();
  }

  Stream<String> candidates() {
    return metadata.hosts().values().stream()
        .filter(host -> host.getDirectory() != NO_DIRECTORY && !host.getLeaving())
        .map(HostRecord::getName);
  }

  int loadOf(String host) {
    return load.getOrDefault(host, 0);
  }

  int leadershipsOf(String host) {
    return leading.getOrDefault(host, 0);
  }

  boolean isSilent(String host) {
    return !isResponsive.test(host);
  }

  private boolean isDrained(String host) {
    return metadata.host(host).getDrained();
  }

  boolean isWitness(String host) {
    return metadata.host(host).getWitness();
  }
}
