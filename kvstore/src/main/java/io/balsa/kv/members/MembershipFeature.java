package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import io.balsa.raft.transport.netty.TlsMode;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.grpc.ServerServiceDefinition;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The feature for membership: the Cluster service, the peer transport, and Raft's membership. Thread-safe. */
public final class MembershipFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(MembershipFeature.class);

  private final PeerPortService peerPort;
  private final NettyTransport transport;
  private final MembershipReconciler reconciler;
  private final ClusterService service;

  /**
   * The settings of this member's peer port, and the client for the other members' peer ports.
   * @param tls empty if this member has no certificate for connections to other members
   * @param verifiesAddresses whether the certificate of a connecting member must be valid for the member's IP address
   */
  public record PeerPort(
      URI listen,
      boolean reusePort,
      long sendQueueBytes,
      Optional<TlsContexts> tls,
      boolean verifiesAddresses,
      PeerPortClient client) {}

  public MembershipFeature(
      MemberContext context, ClusterMembers members, PeerPort port, ClusterService.Rules rules) {
    this.peerPort = new PeerPortService(context, members);
    PeerEncryption encryption = new PeerEncryption(port.tls().isPresent());
    this.transport = transport(context, port, encryption, peerPort);
    TransportPeers peers =
        new TransportPeers(transport, encryption, port.client(), context.clusterId());
    this.reconciler = new MembershipReconciler(context, members, peers);
    var unused = peerPort.removed().thenAccept(reconciler::onRemovalReported);
    // Listeners are called in this order: the reconciler needs the updated member list.
    context.state().addListener(members);
    context.state().addListener(reconciler);
    this.service = new ClusterService(context, members, reconciler, peers, rules);
  }

  private static NettyTransport transport(
      MemberContext context, PeerPort port, PeerEncryption encryption, PeerPortService service) {
    NettyTransportBuilder transport =
        NettyTransport.builder(context.self().toNodeId())
            .clusterId(context.clusterId())
            .bind(MemberUrls.address(port.listen()))
            .reusePort(port.reusePort())
            .outboundBytesMax(port.sendQueueBytes())
            .livenessTimeout(context.livenessTimeout())
            .unknownPeerHandler(service);
    if (port.tls().isPresent()) {
      // A member with an http URL also accepts TLS, because its URL in the member list may already
      // be an https URL before the member is restarted.
      transport
          .tls(port.tls().get())
          .tlsMode(MemberUrls.isTls(port.listen()) ? TlsMode.REQUIRE : TlsMode.ACCEPT)
          .encryptedPeers(encryption::isEncrypted)
          .verifyClientAddresses(port.verifiesAddresses());
    }
    for (Member member : context.members().members()) {
      MemberId id = new MemberId(member.getID());
      URI peerUrl = URI.create(member.getPeerURLs(0));
      if (id.equals(context.self())) {
        warnIfRefusedByUrl(id, peerUrl, port.listen());
      } else {
        encryption.onUrl(id, peerUrl);
        transport.peer(id.toNodeId(), MemberUrls.unresolvedAddress(peerUrl));
      }
    }
    return transport.build();
  }

  private static void warnIfRefusedByUrl(MemberId self, URI peerUrl, URI listen) {
    if (MemberUrls.isTls(listen) && !MemberUrls.isTls(peerUrl)) {
      log.warn(
          "the other members can't connect to this member: --listen-peer-urls requires TLS, but this member's peer URL"
              + " in the member list is {}. Run: etcdctl member update {} --peer-urls=https://{}",
          peerUrl,
          self,
          peerUrl.getAuthority());
    }
  }

  /** Returns the transport, which the Raft node starts and closes. */
  public NettyTransport transport() {
    return transport;
  }

  public CompletableFuture<Void> removed() {
    return reconciler.removed();
  }

  @Override
  public String name() {
    return "membership";
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(service.bindService());
  }

  @Override
  public void close() {
    reconciler.close();
  }
}
