package io.balsa.raft.server;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.Reconciler.Pending;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The answers of the hosts to one request for their status. */
final class ClusterView {
  final SortedMap<NodeId, HostStatus> hosts = new TreeMap<>();
  private final Map<String, HostStatus> byEndpoint;

  ClusterView(Map<String, HostStatus> byEndpoint) {
    this.byEndpoint = byEndpoint;
    byEndpoint.values().forEach(host -> hosts.put(host.id(), host));
  }

  NodeId idAt(String endpoint) {
    return Objects.requireNonNull(byEndpoint.get(endpoint)).id();
  }

  SortedMap<NodeId, String> idsAt(Collection<String> endpoints) {
    SortedMap<NodeId, String> ids = new TreeMap<>();
    endpoints.forEach(endpoint -> ids.put(idAt(endpoint), endpoint));
    if (ids.isEmpty() || ids.size() < endpoints.size()) {
      throw new IllegalArgumentException("name one or more different hosts, not " + endpoints);
    }
    return ids;
  }

  HostStatus host(NodeId id) {
    return Objects.requireNonNull(hosts.get(id));
  }

  SortedSet<GroupId> groups() {
    SortedSet<GroupId> groups = new TreeSet<>();
    hosts.values().forEach(host -> groups.addAll(host.replicas().keySet()));
    return groups;
  }

  Stream<ReplicaStatus> replicas(GroupId group) {
    return hosts.values().stream().flatMap(host -> Stream.ofNullable(host.replicas().get(group)));
  }

  boolean has(GroupId group, NodeId host, Predicate<ReplicaStatus> condition) {
    return replicas(group).filter(replica -> replica.host().equals(host)).anyMatch(condition);
  }

  /** Returns the replica with the most up-to-date log (paper §5.4.1), unless all logs are empty. */
  Optional<ReplicaStatus> newest(GroupId group) {
    return replicas(group)
        .filter(replica -> replica.last().index() > 0)
        .max(Comparator.comparing(ReplicaStatus::last));
  }

  /** Returns the members that show no working replica, with these groups. Omits witnesses, which serve no clients. */
  SortedMap<NodeId, SortedSet<GroupId>> failedMembers() {
    SortedMap<NodeId, SortedSet<GroupId>> failed = new TreeMap<>();
    for (GroupId group : groups()) {
      Membership membership = newest(group).map(ReplicaStatus::membership).orElse(Membership.NONE);
      for (NodeId member : membership.members()) {
        if (!membership.isWitness(member)
            && !has(group, member, replica -> replica.isReady() || replica.takesPart())) {
          failed.computeIfAbsent(member, id -> new TreeSet<>()).add(group);
        }
      }
    }
    return failed;
  }

  boolean isDeleted(GroupId group) {
    return hosts.values().stream().anyMatch(host -> host.deleted().contains(group));
  }

  /** Returns the only leader, provided that its membership is committed and not joint. */
  ReplicaStatus leader(GroupId group) {
    var leaders = replicas(group).filter(ReplicaStatus::isLeader).toList();
    if (leaders.size() > 1) {
      throw new Pending(
          "%s exists twice, on %s. Stop the hosts with the wrong data"
              .formatted(group, leaders.stream().map(ReplicaStatus::membership).toList()));
    }
    if (leaders.isEmpty()) {
      throw new Pending(
          "%s has no leader; replicas that answer: %s. Start its other hosts, or recover or delete the group"
              .formatted(group, replicas(group).map(ReplicaStatus::host).toList()));
    }
    ReplicaStatus leader = leaders.get(0);
    if (leader.membership().isJoint() || leader.appliedIndex() < leader.membershipId().index()) {
      throw new Pending("a membership change is in progress");
    }
    return leader;
  }
}
