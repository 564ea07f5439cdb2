package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Spreads each group over the zones, and then gives the hosts equal numbers of replicas, and of preferred leaders. Leaves a
 * group alone while one of its replicas is silent or has stopped. Used once.
 */
public final class Balancer {
  /**
   * The limit of concurrent moves of replicas. They share flushes and changes of the metadata, but each keeps its group sending
   * heartbeats. The hosts limit the snapshot transfers separately.
   */
  private static final int MOVES_MAX = 128;

  private final Metadata metadata;
  private final Placement placement;
  private final List<String> targets;

  /**
   * Whether every data host names its zone. Only then are replicas moved just to spread them over zones, because a host without a
   * zone would attract a replica of every group.
   */
  private final boolean knowsAllZones;

  /**
   * A possible move of one replica. The gains are the differences between the two hosts: in this group's replicas in their zones,
   * and in load. A move that keeps the leader needs no election.
   */
  private record Move(String from, String to, long zoneGain, boolean keepsLeader, int loadGain) {
    static final Comparator<Move> BY_GAIN =
        Comparator.comparingLong(Move::zoneGain)
            .thenComparing(Move::keepsLeader)
            .thenComparingInt(Move::loadGain);
  }

  public Balancer(Metadata metadata, Placement placement) {
    this.metadata = metadata;
    this.placement = placement;
    knowsAllZones =
        placement
            .candidates()
            .map(metadata::host)
            .allMatch(host -> host.getWitness() || !host.getZone().isEmpty());
    // Avoids hosts that can't start a replica of a group that runs elsewhere. Every replica that
    // moves there may fail too.
    Set<String> suspects =
        metadata.live().stream()
            .filter(group -> group.getStopsCount() > 0 && !new Stops(group).hasFailed())
            .flatMap(group -> group.getStopsList().stream())
            .filter(GroupRecord.Stop::getAtStart)
            .map(GroupRecord.Stop::getHost)
            .collect(Collectors.toCollection(HashSet::new));
    metadata.live().forEach(group -> suspects.addAll(group.getFailedTargetsList()));
    targets =
        placement
            .candidates()
            .filter(host ->
                !placement.isSilent(host) && !placement.isWitness(host) && !suspects.contains(host))
            .toList();
  }

  /**
   * Returns the records of groups with one replica moved, or else with another preferred leader. A move that is stuck doesn't
   * delay other moves.
   */
  public List<GroupRecord> nextSteps() {
    List<GroupRecord> movable = metadata.live().stream().filter(this::isMovable).toList();
    List<GroupRecord> settled = movable.stream().filter(Metadata::isSettled).toList();
    int room = MOVES_MAX - (movable.size() - settled.size());
    List<GroupRecord> moves = steps(settled, room, this::withOtherPlace);
    return moves.isEmpty() ? steps(settled, room, this::withOtherLeader) : moves;
  }

  private boolean isMovable(GroupRecord group) {
    return Metadata.hasEverSettled(group)
        && group.getStopsCount() == 0
        && group.getPlacesList().stream().noneMatch(placement::isSilent);
  }

  private List<GroupRecord> steps(
      List<GroupRecord> groups, int room, Function<GroupRecord, List<String>> improvement) {
    List<GroupRecord> steps = new ArrayList<>();
    for (int i = 0; i < groups.size() && steps.size() < room; i++) {
      GroupRecord group = groups.get(i);
      List<String> places = improvement.apply(group);
      if (!places.equals(group.getPlacesList())) {
        placement.recount(group, places);
        steps.add(Placement.withPlaces(group, places));
      }
    }
    return steps;
  }

  private List<String> withOtherPlace(GroupRecord group) {
    List<String> places = new ArrayList<>(group.getPlacesList());
    usefulMoves(group).stream()
        .max(Move.BY_GAIN)
        .ifPresent(move -> {
          places.set(places.indexOf(move.from()), move.to());
          places.sort(placement.leaderFirst(group));
        });
    return places;
  }

  private List<Move> usefulMoves(GroupRecord group) {
    List<Move> moves = new ArrayList<>();
    for (String from : group.getPlacesList()) {
      if (placement.isWitness(from) || from.equals(group.getPinnedLeader())) {
        continue;
      }
      List<String> staying = new ArrayList<>(group.getPlacesList());
      staying.remove(from);
      for (String to : targets) {
        long zoneGain = placement.inZoneOf(from, staying) - placement.inZoneOf(to, staying);
        int loadGain =
            group.getId() == Metadata.GROUP ? 0 : placement.loadOf(from) - placement.loadOf(to);
        if (((zoneGain > 0 && knowsAllZones) || (zoneGain >= 0 && loadGain >= 2))
            && !staying.contains(to)) {
          moves.add(new Move(from, to, zoneGain, !from.equals(group.getPlaces(0)), loadGain));
        }
      }
    }
    return moves;
  }

  private List<String> withOtherLeader(GroupRecord group) {
    List<String> places = new ArrayList<>(group.getPlacesList());
    String leader = places.get(0);
    if (group.getId() != Metadata.GROUP) {
      places.stream()
          .filter(host -> placement.leadershipsOf(leader) - placement.leadershipsOf(host) >= 2)
          .filter(host ->
              targets.contains(host) && placement.leaderFirst(group).compare(host, leader) <= 0)
          .min(Comparator.comparing(placement::leadershipsOf))
          .ifPresent(host -> Collections.swap(places, 0, places.indexOf(host)));
    }
    return places;
  }
}
