package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Handles hosts that aren't peers, and peers that refuse this host. Implemented by the application. Called on the
 * transport's threads, so methods must not block.
 */
@Internal
public interface UnknownPeerHandler {

  /**
   * Returns whether the node was removed from the cluster permanently. The transport tells a removed node that it was
   * removed. Any other unknown node is only told that it isn't a peer.
   */
  default boolean wasRemoved(NodeId node) {
    return false;
  }

  /**
   * Returns whether to accept a node of the same cluster id that neither this host nor its peers know. This host reaches
   * it at the endpoint from the node's own membership. A host that has missed a change of the membership can then
   * follow a leader that was added meanwhile, and a host that was rolled back learns this.
   *
   * @param isOfThisCluster whether the node's directory belongs to the same cluster as this host's; false while either is blank, and after
   *     {@link NettyTransport#removePeer}. With a
   *     {@link PeerIdentity}, the node has proved this. A transport that serves clients refuses all other nodes without this call
   */
  default boolean admits(NodeId node, boolean isOfThisCluster) {
    return isOfThisCluster;
  }

  /**
   * The handshake of a node of another cluster.
   *
   * @param receiver the node that the sender expects at this address
   * @param clusterId the sender's configured id
   * @param cluster the cluster of the sender's directory, or 0
   * @param endpoint where the sender claims to listen
   */
  record ForeignCall(
      NodeId sender, NodeId receiver, long clusterId, long cluster, String endpoint) {}

  /** Called for each handshake that names a cluster to which this host doesn't belong, even if this host is blank and accepts it. */
  default void onForeignCall(ForeignCall call) {}

  /** Called each time a peer refuses this host because this host was removed from the cluster permanently. */
  default void onRemoved(NodeId saidBy) {}

  /**
   * Answers a query that an unidentified host sent with {@link NettyTransport#query}. If the future fails, the
   * exception's message is sent instead. The connection is closed if the future doesn't complete within
   * {@link #ANSWER_TIMEOUT}.
   *
   * @param question at most one kilobyte
   * @return an answer of at most {@link #ANSWER_BYTES_MAX} bytes
   */
  default CompletableFuture<Bytes> answer(Bytes question) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this host doesn't answer queries"));
  }

  /** The time to answer a query. The querying host may close the connection earlier. */
  Duration ANSWER_TIMEOUT = Duration.ofMinutes(1);

  /** The maximum size of an answer to a query, in bytes. */
  int ANSWER_BYTES_MAX = 1 << 20;
}
