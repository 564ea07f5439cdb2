package io.balsa.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties below {@code balsa.raft}. Set one of {@code stateful-set.service}, {@code peers} and {@code servers}. All
 * other settings of a node are in {@link io.balsa.raft.model.RaftConfig}, which can be defined as a bean.
 *
 * @param nodeId the id of this process's node: the name of its pod, or one of the keys of {@code peers}
 * @param peers the address of each member as {@code host:port}, by node id. This node listens on its own address
 * @param servers the comma-separated addresses of a group of which this process is only a client
 * @param clusterId members and clients with different ids refuse each other
 * @param dataDir the directory for the log and the snapshots. Never share it between nodes
 * @param joinExisting whether the node joins an existing group, instead of forming a new one with {@code peers}. Has no
 *     effect if the directory already contains data
 * @param serveClients whether processes that aren't members may use the locks and objects
 * @param lockTtl how long the locks and roles of a silent process remain taken
 * @param leaderRoles the roles for which Spring Integration's leadership events are published
 */
@ConfigurationProperties(prefix = "balsa.raft", ignoreUnknownFields = false)
public record RaftProperties(
    @DefaultValue("") String nodeId,
    @DefaultValue Map<String, String> peers,
    @Nullable Pods statefulSet,
    @DefaultValue("") String servers,
    @DefaultValue("0") long clusterId,
    @DefaultValue("raft") Path dataDir,
    @DefaultValue("false") boolean joinExisting,
    @DefaultValue("false") boolean serveClients,
    @DefaultValue("15s") Duration lockTtl,
    @DefaultValue("leader") List<String> leaderRoles) {

  /**
   * The StatefulSet whose pods are the members.
   *
   * @param service the DNS name of the headless service, and the port of the pods, as {@code name:port}
   * @param voters how many pods vote, starting with the first. Never scale below this number
   * @param removeAfter how long one of the other pods may be silent until it is removed from the group
   */
  public record Pods(
      @DefaultValue("") String service,
      @DefaultValue("3") int voters,
      @DefaultValue("1m") Duration removeAfter) {}

  public RaftProperties {
    require(
        Stream.of(statefulSet != null, !peers.isEmpty(), !servers.isEmpty())
                .filter(set -> set)
                .count()
            == 1,
        "set exactly one of balsa.raft.stateful-set.service, balsa.raft.peers.ID and balsa.raft.servers");
    require(
        peers.isEmpty() || peers.containsKey(nodeId),
        "set balsa.raft.node-id to the id of this node, and balsa.raft.peers.ID to host:port for each"
            + " member, including this node");
    require(
        statefulSet == null || (!nodeId.isEmpty() && statefulSet.service().contains(":")),
        "set balsa.raft.node-id to the name of the pod, and balsa.raft.stateful-set.service to name:port");
    require(!joinExisting || !peers.isEmpty(), "balsa.raft.join-existing needs balsa.raft.peers");
    require(!serveClients || servers.isEmpty(), "only members can set balsa.raft.serve-clients");
    peers = Map.copyOf(peers);
  }

  static void require(boolean condition, String advice) {
    if (!condition) {
      throw new IllegalArgumentException(advice);
    }
  }
}
