package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.util.ArrayList;
import java.util.Collections;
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

/** Chooses the places of groups. Hosts get equal numbers of replicas, and of preferred leaders. Not thread-safe. */
public final class Placement {
  private final Metadata metadata;
  private final Predicate<String> isResponsive;
  private final Map<String, Integer> load = new HashMap<>();
  private final Map<String, Integer> leading = new HashMap<>();

  /** @param isResponsive only orders the candidates for a new place. Silence never takes a place from a host */
  public Placement(Metadata metadata, Predicate<String> isResponsive) {
    this.metadata = metadata;
    this.isResponsive = isResponsive;
    dataGroups().forEach(group -> count(group.getPlacesList(), 1));
  }

  private Stream<GroupRecord> dataGroups() {
    return metadata.live().stream().filter(group -> group.getId() != Metadata.GROUP);
  }

  private void count(List<String> places, int change) {
    places.forEach(host -> load.merge(host, change, Integer::sum));
    places.stream().limit(1).forEach(host -> leading.merge(host, change, Integer::sum));
  }

  /** Returns the places of a new group, or empty while too few hosts have registered. */
  Optional<List<String>> forNewGroup() {
    long hosts = metadata.hosts().values().stream().filter(host -> !host.getLeaving()).count();
    List<String> places = fill(new ArrayList<>());
    boolean isComplete = places.size() == metadata.replicas() || candidates().count() == hosts;
    if (places.isEmpty() || !isComplete) {
      return Optional.empty();
    }
    places.sort(
        Comparator.comparing(this::isWitness).thenComparing(host -> leading.getOrDefault(host, 0)));
    count(places, 1);
    return Optional.of(places);
  }

  /** Returns the places without leaving hosts, as far as others can replace them, and with the wanted number of voters. */
  public List<String> repaired(GroupRecord group) {
    List<String> old = group.getPlacesList();
    int weight = group.getId() == Metadata.GROUP ? 0 : 1;
    count(old, -weight);
    List<String> places = new ArrayList<>(old);
    places.removeIf(host -> metadata.host(host).getLeaving());
    places = fill(places);
    for (String leaving : old) {
      if (!places.contains(leaving) && places.size() < Math.min(old.size(), metadata.replicas())) {
        places.add(leaving);
      }
    }
    places.sort(Comparator.comparing(this::isWitness));
    count(places, weight);
    return places;
  }

  /** Prefers data hosts, then the present places, then responsive hosts, then those with few replicas. */
  private List<String> fill(List<String> present) {
    Set<String> hosts = new LinkedHashSet<>(present);
    candidates()
        .sorted(
            Comparator.comparing((String host) -> !isResponsive.test(host))
                .thenComparing(this::loadOf))
        .forEach(hosts::add);
    List<String> places =
        new ArrayList<>(
            hosts.stream().filter(host -> !isWitness(host)).limit(metadata.replicas()).toList());
    hosts.stream()
        .filter(this::isWitness)
        .limit(Math.min(places.size(), metadata.replicas() - places.size()))
        .forEach(places::add);
    return places;
  }

  /** Returns a group with one place moved, or with another preferred leader, if that evens out the hosts. */
  public Optional<GroupRecord> nextBalancingStep() {
    List<String> targets =
        candidates()
            .filter(isResponsive)
            .filter(host -> !isWitness(host))
            .sorted(Comparator.comparing(this::loadOf))
            .toList();
    return dataGroups()
        .flatMap(group -> moved(group, targets).stream())
        .findFirst()
        .or(
            () ->
                dataGroups()
                    .flatMap(group -> withOtherLeader(group, targets).stream())
                    .findFirst());
  }

  private Optional<GroupRecord> moved(GroupRecord group, List<String> targets) {
    List<String> places = new ArrayList<>(group.getPlacesList());
    Optional<String> from =
        places.stream().filter(host -> !isWitness(host)).max(Comparator.comparing(this::loadOf));
    Optional<String> to = targets.stream().filter(host -> !places.contains(host)).findFirst();
    if (from.isEmpty() || to.isEmpty() || loadOf(from.get()) - loadOf(to.get()) < 2) {
      return Optional.empty();
    }
    places.set(places.indexOf(from.get()), to.get());
    return Optional.of(withPlaces(group, places));
  }

  private Optional<GroupRecord> withOtherLeader(GroupRecord group, List<String> targets) {
    List<String> places = new ArrayList<>(group.getPlacesList());
    int most = leading.getOrDefault(places.get(0), 0);
    Optional<String> other =
        targets.stream()
            .filter(host -> places.contains(host) && leading.getOrDefault(host, 0) < most - 1)
            .findFirst();
    other.ifPresent(host -> Collections.swap(places, 0, places.indexOf(host)));
    return other.map(host -> withPlaces(group, places));
  }

  /** Returns the record of the next generation. */
  public static GroupRecord withPlaces(GroupRecord group, List<String> places) {
    SortedSet<String> holders = new TreeSet<>(group.getHoldersList());
    holders.addAll(places);
    return group.toBuilder()
        .clearPlaces()
        .addAllPlaces(places)
        .clearHolders()
        .addAllHolders(holders)
        .setGeneration(group.getGeneration() + 1)
        .build();
  }

  private Stream<String> candidates() {
    return metadata.hosts().values().stream()
        .filter(host -> host.getDirectory() != 0 && !host.getLeaving())
        .map(HostRecord::getName);
  }

  private int loadOf(String host) {
    return load.getOrDefault(host, 0);
  }

  private boolean isWitness(String host) {
    return metadata.host(host).getWitness();
  }
}
