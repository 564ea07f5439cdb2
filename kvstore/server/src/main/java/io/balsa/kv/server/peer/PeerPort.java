package io.balsa.kv.server.peer;

import io.balsa.kv.members.MemberReplacer;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import io.balsa.raft.transport.netty.TlsMode;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The settings of this member's peer port.
 *
 * @param tls empty if this member has no certificate for connections to other members
 * @param verifiesAddresses whether the certificate of a connecting member must be valid for the member's IP address
 */
public record PeerPort(
    URI listen,
    boolean reusePort,
    long sendQueueBytes,
    Optional<TlsContexts> tls,
    boolean verifiesAddresses) {

  NettyTransportBuilder transport(MemberId self, long clusterId) {
    NettyTransportBuilder transport =
        NettyTransport.builder(self.toNodeId())
            .clusterId(clusterId)
            .bind(MemberUrls.address(listen))
            .reusePort(reusePort);
    // A member with an http URL also accepts TLS, because its URL in the member list may already
    // be an https URL before the member is restarted.
    tls.ifPresent(
        contexts ->
            transport
                .tls(contexts)
                .tlsMode(MemberUrls.isTls(listen) ? TlsMode.REQUIRE : TlsMode.ACCEPT)
                .verifyClientAddresses(verifiesAddresses));
    return transport;
  }

  /**
   * Listens in place of a damaged member until the result is closed, and confirms its request to the leader; see
   * {@link MemberReplacer}. Accepts no peers.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the port can't be bound
   */
  public Transport confirm(Replacement request) {
    Bytes expected = Bytes.wrap(PeerPortClient.confirmation(request).toByteArray());
    UnknownPeerHandler handler =
        new UnknownPeerHandler() {
          @Override
          public CompletableFuture<Bytes> answer(Bytes query) {
            return query.equals(expected)
                ? CompletableFuture.completedFuture(Bytes.EMPTY)
                : CompletableFuture.failedFuture(
                    new IllegalStateException("this member is being repaired"));
          }
        };
    Transport transport =
        transport(new MemberId(request.getNewId()), request.getClusterId())
            .unknownPeerHandler(handler)
            .build();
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
