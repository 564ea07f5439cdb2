package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport.Inbound;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers messages and requests to the host while the transport is started. Logs the host's exceptions. Thread-safe. */
final class InboundDelivery {
  private static final Logger log = LoggerFactory.getLogger(InboundDelivery.class);

  private volatile @Nullable Inbound inbound;
  private volatile RequestHandler requestHandler =
      (from, request) -> {
        throw new UnsupportedOperationException("the peer has no request handler");
      };

  void setRequestHandler(RequestHandler handler) {
    requestHandler = handler;
  }

  CompletableFuture<Bytes> request(NodeId from, Bytes request) {
    try {
      return requestHandler.handle(from, request);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  void open(Inbound host) {
    inbound = host;
  }

  /** Stops delivery. A delivery in progress may continue until the event loop ends. */
  void close() {
    inbound = null;
  }

  void messages(NodeId from, List<GroupMessage> messages) {
    deliver(host -> host.onMessages(from, messages), "messages from", from);
  }

  /** Returns the messages for a node that isn't a peer; see {@link Inbound#messagesToStranger}. */
  List<GroupMessage> messagesToStranger(NodeId node) {
    Inbound host = inbound;
    return host == null ? List.of() : host.messagesToStranger(node);
  }

  /** Returns the host's {@link io.balsa.raft.model.HostIdentity#cluster}. */
  long cluster() {
    Inbound host = inbound;
    return host == null ? 0 : host.identity().cluster();
  }

  Bytes clusterSecret() {
    Inbound host = inbound;
    return host == null ? Bytes.EMPTY : host.clusterSecret();
  }

  List<Bytes> laterClusterSecrets() {
    Inbound host = inbound;
    return host == null ? List.of() : host.laterClusterSecrets();
  }

  void peerUnreachable(NodeId peer) {
    deliver(host -> host.onPeerUnreachable(peer), "the failure of", peer);
  }

  void discarded(NodeId to, GroupMessage message) {
    deliver(host -> host.onDiscarded(to, message), "a discarded message to", to);
  }

  private void deliver(Consumer<Inbound> event, String description, NodeId peer) {
    Inbound host = inbound;
    if (host == null) {
      return;
    }
    try {
      event.accept(host);
    } catch (RuntimeException e) {
      log.error("failed to process {} {}", description, peer, e);
    }
  }
}
