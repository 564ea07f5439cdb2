package io.balsa.raft.server;
import java.util.ArrayList;
import java.util.Comparator;
import io.balsa.raft.model.EntryId;
import java.util.List;
import java.util.Map;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;

import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;

/**
 * What the hosts that answer report, at about the same time. Immutable.
 *
 * @param reports the reports of the hosts of the client's cluster, by name
 * @param endpoints the endpoint at which each of them has answered
 * @param problems why other endpoints haven't contributed
 */
record ClusterView(SortedMap<String, HostReport> reports, Map<String, String> endpoints, SortedMap<String, String> problems) {
  /** A host's report about one replica. */
  record Copy(String host, ReplicaReport report) {
    boolean hasData() {
      return report.getFailure().isEmpty() && !report.getBlank();
    }

    Membership membership() {
      return Membership.decode(Protobuf.unwrap(report.getMembership()));
    }

    EntryId last() {
      return new EntryId(report.getLastTerm(), report.getLastIndex());
    }
  }

  /** Returns the newest copy of the metadata. */
  Metadata metadata() {
    return copies(Metadata.GROUP).stream()
        .max(Comparator.comparing((Copy copy) -> copy.report().getReady()).thenComparing(copy -> copy.report().getEpoch()).thenComparing(copy -> snapshotOf(copy).getVersion()))
        .map(copy -> Metadata.of(snapshotOf(copy)))
        .orElse(Metadata.EMPTY);
  }

  private MetadataChange snapshotOf(Copy copy) {
    return Objects.requireNonNull(reports.get(copy.host())).getMetadata();
  }

  /** Returns whether a linearizable read has confirmed the metadata. */
  boolean isCurrent() {
    return copies(Metadata.GROUP).stream().anyMatch(copy -> copy.report().getReady());
  }

  List<Copy> copies(long group) {
    return reports.values().stream()
        .flatMap(host -> host.getReplicasList().stream().filter(replica -> replica.getGroup() == group).map(replica -> new Copy(host.getName(), replica)))
        .toList();
  }

  ClusterStatus toStatus() {
    Metadata metadata = metadata();
    List<String> pending = new ArrayList<>();
    if (metadata.version() == 0) {
      pending.add(reports.isEmpty() ? "no host of a cluster answers: " + problems : "the cluster is starting");
    }
    List<ClusterStatus.Host> hosts = metadata.hosts().values().stream().map(host -> status(host, pending)).toList();
    List<ClusterStatus.Group> groups =
        metadata.groups().values().stream().filter(group -> group.getState() != State.PURGED).sorted(Comparator.comparing(GroupRecord::getName)).map(group -> status(group, pending)).toList();
    // The leader of the metadata group is about to make these changes.
    Placement placement = new Placement(metadata, host -> true);
    if (pending.isEmpty() && (metadata.live().stream().anyMatch(group -> !placement.repaired(group).equals(group.getPlacesList())) || placement.nextBalancingStep().isPresent())) {
      pending.add("the groups aren't spread evenly yet");
    }
    reports.values().stream().flatMap(host -> host.getConfiguredGroupsList().stream()).distinct()
        .filter(name -> metadata.version() > 0 && metadata.named(name).findAny().isEmpty())
        .forEach(name -> pending.add("the group " + name + " doesn't exist yet; if it is archived, restore it"));
    reports.values().stream().flatMap(host -> host.getWantedHostsList().stream()).distinct()
        .filter(name -> metadata.version() > 0 && metadata.host(name).getLeaving())
        .forEach(name -> pending.add(name + " isn't a host yet"));
    long cluster = reports.values().stream().mapToLong(HostReport::getCluster).findAny().orElse(0);
    return new ClusterStatus(cluster, metadata.replicas(), hosts, groups, pending);
  }

  private ClusterStatus.Host status(HostRecord host, List<String> pending) {
    HostReport report = reports.get(host.getName());
    if (host.getLeaving()) {
      pending.add(host.getName() + " is leaving");
    } else if (report == null) {
      pending.add(host.getName() + " at " + host.getEndpoint() + ": " + problems.getOrDefault(host.getEndpoint(), "another host answers there"));
    } else if (report.getDirectory() != host.getDirectory()) {
      pending.add(host.getName() + " hasn't joined. If a recovery has left it behind, call recover again");
    }
    return new ClusterStatus.Host(host.getName(), host.getEndpoint(), report != null, host.getWitness(), host.getLeaving());
  }

  private ClusterStatus.Group status(GroupRecord group, List<String> pending) {
    List<Copy> copies = copies(group.getId());
    List<String> ready = copies.stream().filter(copy -> copy.report().getReady()).map(Copy::host).toList();
    Optional<Copy> leader = copies.stream().filter(copy -> copy.report().getReady() && copy.report().getLeader().equals(copy.host())).findAny();
    boolean isDeleted = group.getState() == State.DELETED;
    copies.stream().filter(copy -> !isDeleted && !copy.report().getFailure().isEmpty())
        .forEach(copy -> pending.add("the replica of %s on %s has stopped: %s".formatted(group.getName(), copy.host(), copy.report().getFailure())));
    if (isDeleted && group.getHoldersCount() > 0) {
      pending.add(group.getHoldersList() + " haven't stopped the deleted group " + group.getName());
    } else if (!isDeleted && leader.isEmpty()) {
      pending.add(group.getName() + " has no leader");
    } else if (!isDeleted && !Metadata.isSettled(group)) {
      pending.add(group.getName() + " is moving to " + group.getPlacesList());
    } else if (!isDeleted) {
      Membership members = leader.get().membership();
      List<String> behind = group.getPlacesList().stream().filter(host -> !ready.contains(host) || !members.directories().containsKey(NodeId.of(host))).toList();
      if (!behind.isEmpty()) {
        pending.add(behind + " haven't caught up with " + group.getName());
      }
    }
    return new ClusterStatus.Group(group.getName(), group.getPlacesList(), ready, leader.map(Copy::host), isDeleted);
  }
}
