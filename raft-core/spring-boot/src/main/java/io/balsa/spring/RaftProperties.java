package io.balsa.spring;

import io.balsa.raft.model.NodeId;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties below {@code balsa.raft}. All other settings of a node are in {@link io.balsa.raft.model.RaftConfig},
 * which can be defined as a bean.
 *
 * @param nodeId the id of this process's node, one of the keys of {@code peers}
 * @param peers the address of each member as {@code host:port}, by node id. This node listens on its own address
 * @param dataDir the directory for the log and the snapshots. Never share it between nodes
 * @param joinExisting whether the node joins an existing group, instead of forming a new one with {@code peers}. Has no
 *     effect if the directory already contains data
 */
@ConfigurationProperties("balsa.raft")
public record RaftProperties(
    String nodeId,
    Map<String, String> peers,
    @DefaultValue("raft") Path dataDir,
    @DefaultValue("false") boolean joinExisting) {

  public RaftProperties {
    if (nodeId == null || peers == null || !peers.containsKey(nodeId)) {
      throw new IllegalArgumentException(
          "set balsa.raft.node-id to the id of this node, and balsa.raft.peers.ID to host:port for each"
              + " member, including this node");
    }
    peers = Map.copyOf(peers);
  }

  NodeId self() {
    return NodeId.of(nodeId);
  }

  Set<NodeId> members() {
    return peers.keySet().stream().map(NodeId::of).collect(Collectors.toSet());
  }
}
