package io.balsa.raft.server;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides where replicas and leaders belong. Deterministic, so a repeated operation continues with the same move. */
final class Placement {
  record Move(GroupId group, NodeId from, NodeId to) {}

  private Placement() {}

  /** Returns the next move until only these hosts have voters, and their numbers differ by at most one. */
  static Optional<Move> nextReplica(ClusterView view, Set<NodeId> hosts) {
    List<NodeId> replicas = new ArrayList<>();
    List<Move> moves = new ArrayList<>();
    for (GroupId group : view.groups()) {
      Membership membership = view.leader(group).membership();
      SortedSet<NodeId> voters = new TreeSet<>(membership.voters());
      voters.addAll(membership.promotable());
      voters.removeAll(membership.witnesses());
      if (voters.size() > hosts.size()) {
        throw new IllegalArgumentException(
            group + " has the voters " + voters + ". Name as many hosts, or remove members first");
      }
      replicas.addAll(voters);
      hosts.stream()
          .filter(to -> !voters.contains(to))
          .forEach(to -> voters.forEach(from -> moves.add(new Move(group, from, to))));
    }
    Map<NodeId, Integer> load = count(replicas);
    load.replaceAll((host, count) -> hosts.contains(host) ? count : Integer.MAX_VALUE);
    return best(moves.stream(), load);
  }

  /** Returns the new leaders. Candidates are the ready voters with the leader's priority: Raft itself prefers higher ones. */
  static SortedMap<GroupId, NodeId> leaders(ClusterView view) {
    SortedMap<GroupId, NodeId> leaders = new TreeMap<>();
    List<Move> moves = new ArrayList<>();
    for (ReplicaStatus leader :
        view.groups().stream().flatMap(view::replicas).filter(ReplicaStatus::isLeader).toList()) {
      GroupId group = leader.group();
      Membership membership = leader.membership();
      leaders.put(group, leader.host());
      List<NodeId> candidates =
          membership.voters().stream()
              .filter(voter -> membership.priority(voter) == membership.priority(leader.host()))
              .filter(voter -> view.has(group, voter, ReplicaStatus::isReady))
              .toList();
      candidates.forEach(from -> candidates.forEach(to -> moves.add(new Move(group, from, to))));
    }
    Optional<Move> next;
    do {
      next =
          best(
              moves.stream().filter(move -> move.from().equals(leaders.get(move.group()))),
              count(leaders.values()));
      next.ifPresent(move -> leaders.put(move.group(), move.to()));
    } while (next.isPresent());
    leaders
        .entrySet()
        .removeIf(entry -> view.has(entry.getKey(), entry.getValue(), ReplicaStatus::isLeader));
    return leaders;
  }

  private static Map<NodeId, Integer> count(Collection<NodeId> hosts) {
    return hosts.stream().collect(Collectors.toMap(host -> host, host -> 1, Integer::sum));
  }

  private static Optional<Move> best(Stream<Move> moves, Map<NodeId, Integer> load) {
    Function<Move, Integer> gap =
        move -> load.getOrDefault(move.from(), 0) - load.getOrDefault(move.to(), 0);
    return moves.filter(move -> gap.apply(move) > 1).max(Comparator.comparing(gap));
  }
}
