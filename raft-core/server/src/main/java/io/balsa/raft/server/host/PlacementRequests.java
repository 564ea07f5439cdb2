package io.balsa.raft.server.host;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import java.util.List;

/**
 * Turns an administrator's requests about hosts, the placement of replicas, and leaders into a change of the metadata. An
 * exception refuses a request.
 */
record PlacementRequests(ServerContext server, Metadata metadata, MetadataChange.Builder change) {
  void addHost(HostRecord host) {
    requireFreeHosts();
    server.transport().checkEndpoint(host.getEndpoint());
    HostRecord old = metadata.host(NodeId.of(host.getName()).value());
    for (HostRecord other : changed().hosts().values()) {
      if (other.getEndpoint().equals(host.getEndpoint())
          && !other.getName().equals(host.getName())
          && !other.getLeaving()) {
        throw Obstacles.invalid(
            other.getName()
                + " already has the endpoint "
                + host.getEndpoint()
                + ". Move it first, or call replaceHost");
      }
    }
    change.addHosts(old.toBuilder().setEndpoint(host.getEndpoint()).setLeaving(false));
  }

  void removeHost(String name) {
    requireFreeHosts();
    if (metadata.host(name).getLeaving()) {
      return;
    }
    change.addHosts(metadata.host(name).toBuilder().setLeaving(true));
    Placement placement = new Placement(changed(), host -> true);
    if (metadata.live().stream().anyMatch(group -> placement.repaired(group).contains(name))) {
      throw new RefusedException(Problem.of(Cause.NO_SUCCESSOR).withHost(name));
    }
  }

  void replaceHost(AdminRequest.Replace request) {
    HostRecord former = metadata.host(request.getFormer());
    String name = request.getHost().getName();
    boolean isHost = !metadata.host(name).getLeaving();
    if (name.equals(former.getName()) || (isHost && !former.getLeaving())) {
      throw Obstacles.invalid(name + " is no new host. Call addHost or removeHost instead");
    } else if (!isHost) {
      change.addHosts(requireHost(former.getName()).toBuilder().setLeaving(true));
    }
    addHost(request.getHost());
  }

  void setDrained(HostRecord request) {
    change.addHosts(requireHost(request.getName()).toBuilder().setDrained(request.getDrained()));
  }

  void setReplicas(int count) {
    change.setReplicas(Metadata.checkReplicas(count));
  }

  void setGroupReplicas(GroupRecord request) {
    int count = request.getReplicas() == 0 ? 0 : Metadata.checkReplicas(request.getReplicas());
    change.addGroups(metadata.requireLive(request.getName()).toBuilder().setReplicas(count));
  }

  void pinLeader(GroupRecord request) {
    GroupRecord group = metadata.requireLive(request.getName());
    String leader = request.getPinnedLeader();
    List<String> eligible =
        metadata.dataPlaces(group).stream()
            .filter(host -> !metadata.host(host).getDrained() && !metadata.host(host).getLeaving())
            .toList();
    if (!leader.isEmpty() && !eligible.contains(leader)) {
      throw Obstacles.invalid(
          "%s %s. Choose one of %s".formatted(leader, whyIneligible(leader, group), eligible));
    }
    change.addGroups(group.toBuilder().setPinnedLeader(leader));
  }

  private String whyIneligible(String host, GroupRecord group) {
    if (!metadata.hosts().containsKey(host)) {
      return "isn't a host of the cluster";
    } else if (metadata.host(host).getLeaving()) {
      return "is leaving";
    }
    return metadata.host(host).getDrained() ? "is drained" : "has no data of " + group.getName();
  }

  void snapshot(String name) {
    GroupRecord group = metadata.requireLive(name);
    change.addGroups(
        group.toBuilder()
            .setSnapshot(
                GroupRecord.SnapshotRequest.newBuilder()
                    .setVersion(metadata.version())
                    .addAllHosts(metadata.dataPlaces(group))));
  }

  private Metadata changed() {
    return metadata.with(change.build(), 0);
  }

  private HostRecord requireHost(String name) {
    if (!metadata.hosts().containsKey(name)) {
      throw new RefusedException(Problem.of(Cause.NO_SUCH_HOST).withHost(name));
    }
    return metadata.host(name);
  }

  private void requireFreeHosts() {
    if (!server.settings().wantedHosts().isEmpty()) {
      throw Obstacles.invalid(
          "the configuration determines the hosts of this cluster; see RaftServer.Builder.hosts");
    }
  }
}
