package io.balsa.kv.server.peer;

import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A member's peer port, and its way to those of others: TCP, or a simulated network. Thread-safe. */
public interface PeerPort {
  /** Sends a query to a peer URL without being a peer. Doesn't block; the future fails after the timeout. */
  CompletableFuture<Bytes> query(URI peerUrl, Bytes question, Duration timeout);

  /**
   * Occupies the port until the result is run, which may be done repeatedly.
   *
   * @throws io.balsa.kv.model.StartupException if the port can't be bound
   */
  Runnable reserve();

  /** Creates the connections of a member, whose data directory must be open. */
  Connections open(MemberId self, long clusterId, UnknownPeerHandler unknownPeers);

  /** The connections of a running member to the other members. */
  interface Connections extends PeerNetwork {
    /** Returns the transport for Raft's messages. Starting it binds the port, and closing it closes all connections. */
    Transport transport();
  }

  /**
   * Listens in place of a damaged member until the result is closed, and confirms its request to the leader; see
   * {@link MemberReplacer}. Accepts no peers.
   *
   * @param onAsked runs on an I/O thread before each confirmation
   * @throws io.balsa.raft.model.InvalidConfigException if the port can't be bound
   */
  default Transport confirm(Replacement request, Runnable onAsked) {
    Bytes expected = Bytes.wrap(PeerPortClient.confirmation(request).toByteArray());
    UnknownPeerHandler handler =
        new UnknownPeerHandler() {
          @Override
          public CompletableFuture<Bytes> answer(Bytes query) {
            if (!query.equals(expected)) {
              return CompletableFuture.failedFuture(
                  new IllegalStateException("this member is being repaired"));
            }
            onAsked.run();
            return CompletableFuture.completedFuture(Bytes.EMPTY);
          }
        };
    return listen(new MemberId(request.getNewId()), request.getClusterId(), handler);
  }

  /**
   * Listens in place of a damaged member until the result is closed, and reports the peer URLs of the members that try to
   * reach it. Accepts no peers.
   *
   * @param onCaller runs on an I/O thread
   * @throws io.balsa.raft.model.InvalidConfigException if the port can't be bound
   */
  default Transport learnCallers(MemberId self, long clusterId, Consumer<URI> onCaller) {
    return listen(
        self,
        clusterId,
        new UnknownPeerHandler() {
          @Override
          public void onCaller(String endpoint) {
            try {
              MemberUrls.parse("initial-advertise-peer-urls", endpoint).forEach(onCaller);
            } catch (UsageException e) {
              // A caller that has no membership yet doesn't know its URLs.
            }
          }
        });
  }

  private Transport listen(MemberId self, long clusterId, UnknownPeerHandler handler) {
    Transport transport = open(self, clusterId, handler).transport();
    transport.start(
        new Transport.Inbound() {
          @Override
          public void onMessages(NodeId from, List<GroupMessage> messages) {}

          @Override
          public void onPeerUnreachable(NodeId peer) {}
        });
    return transport;
  }
}
