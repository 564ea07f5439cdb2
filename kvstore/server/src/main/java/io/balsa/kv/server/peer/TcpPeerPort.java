package io.balsa.kv.server.peer;

import io.balsa.kv.api.KvException;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.proto.admin.CertificateObservation;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.TlsFlags;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.kv.server.tls.CertificateReport;
import io.balsa.kv.server.tls.MemberTls;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.transport.netty.LinkStatus;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.RequestFailedException;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** The peer port on TCP and Unix sockets, with TLS if the flags ask for it. Thread-safe. */
public final class TcpPeerPort implements PeerPort {
  private final ServerConfig config;
  private final List<URI> listen;
  private final ReloadingTls toPeers;

  /** @throws io.balsa.kv.model.StartupException if a certificate file is missing or invalid */
  public TcpPeerPort(ServerConfig config) {
    this.config = config;
    this.listen = config.urls().listenPeer();
    this.toPeers = MemberTls.toPeers(config);
  }

  @Override
  public CompletableFuture<Bytes> query(URI peerUrl, Bytes question, Duration timeout) {
    Optional<TlsContexts> tls = MemberUrls.isTls(peerUrl) ? Optional.of(toPeers) : Optional.empty();
    return NettyTransport.query(MemberUrls.endpoint(List.of(peerUrl)), question, timeout, tls);
  }

  @Override
  public Runnable reserve() {
    List<ReservedPort> sockets = new ArrayList<>();
    Runnable release = () -> sockets.forEach(ReservedPort::close);
    try {
      for (URI url : listen) {
        sockets.add(ReservedPort.bind(MemberUrls.address(url), "peers", config.reusePort()));
      }
    } catch (RuntimeException e) {
      release.run();
      throw e;
    }
    return release;
  }

  @Override
  public Connections open(
      MemberId self, long clusterId, NodeNames names, UnknownPeerHandler unknownPeers) {
    NettyTransportBuilder transport =
        NettyTransport.builder(self.toNodeId())
            .clusterId(clusterId)
            .names(names)
            .allowPlaintext() // as in etcd, where the schemes of the URLs decide
            .bind(MemberUrls.endpoint(listen))
            .httpResponder(new PeerHttp(unknownPeers, config.http().names()))
            .reusePort(config.reusePort())
            .compression(config.peerCompression())
            .outboundBytesMax(config.memory().bytes(Part.SEND_QUEUES))
            .livenessTimeout(config.peerLivenessTimeout())
            .unknownPeerHandler(unknownPeers);
    ReloadingTls tls = config.peerTls().isSelfSigned() ? MemberTls.peerPort(config) : toPeers;
    if (config.peerTls().isEnabled()) {
      // A member with an http URL also accepts TLS, because its URL in the member list may already
      // be an https URL before the member is restarted.
      transport
          .tls(tls)
          .peerIdentity(PeerIdentity.any())
          .verifyClientAddresses(config.peerTls().verifiesAddresses());
    }
    return new TcpConnections(transport.build(), config.peerTls(), tls);
  }

  private record TcpConnections(NettyTransport transport, TlsFlags flags, ReloadingTls tls)
      implements Connections {
    @Override
    public List<CertificateObservation> certificates() {
      return flags.isEnabled() ? CertificateReport.of("--peer-", flags, tls) : List.of();
    }

    @Override
    public void serve(Function<Bytes, CompletableFuture<Bytes>> handler) {
      transport.setRequestHandler((from, request) -> handler.apply(request));
    }

    @Override
    public CompletableFuture<Bytes> request(NodeId member, Bytes request, Duration timeout) {
      return transport.request(member, request, timeout).exceptionally(TcpConnections::rethrow);
    }

    private static Bytes rethrow(Throwable failure) {
      Throwable cause = KvException.unwrap(failure);
      throw cause instanceof RequestFailedException failed
          ? new NoResponseException(failed, failed.isOutcomeUnknown())
          : new CompletionException(cause);
    }

    @Override
    public PeerObservation observe(NodeId member) {
      return transport
          .link(member)
          .map(TcpConnections::observationOf)
          .orElse(PeerObservation.getDefaultInstance());
    }

    private static PeerObservation observationOf(LinkStatus link) {
      PeerObservation.Builder peer =
          PeerObservation.newBuilder()
              .setOutbound(link.outbound())
              .setOutboundAgeMs(link.age().toMillis())
              .setFailure(PeerObservation.Failure.valueOf(link.failure().name()))
              .setError(link.error())
              .setInbound(link.inbound());
      link.retransmitted().ifPresent(share -> peer.setRetransmitted((float) share));
      return peer.build();
    }

    @Override
    public NodeNames names() {
      return transport.names();
    }

    @Override
    public void remove(NodeId member) {
      transport.removePeer(member);
    }
  }
}
