package io.balsa.raft.server;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Collectors;

/**
 * The state of one host.
 *
 * @param endpoint where the client has reached the host
 * @param isServer true for a {@link RaftServer}, false for a single node
 * @param deleted the groups that this host knows to be deleted
 */
public record HostStatus(
    NodeId id,
    String endpoint,
    boolean isServer,
    SortedMap<GroupId, ReplicaStatus> replicas,
    SortedSet<GroupId> deleted) {

  /** Returns a line for the host, and one for each replica. */
  @Override
  public String toString() {
    return id
        + " at "
        + endpoint
        + replicas.values().stream().map(replica -> "\n  " + replica).collect(Collectors.joining());
  }
}
