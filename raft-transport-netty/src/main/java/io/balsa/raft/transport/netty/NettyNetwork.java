package io.balsa.raft.transport.netty;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Connects servers and clients over TCP, with or without TLS. Immutable. */
public final class NettyNetwork implements Transport.Network {
  private final Optional<TlsContexts> tls;
  private final Consumer<NettyTransportBuilder> settings;

  /** Creates a network without TLS, in which every process that reaches a port is trusted. */
  public NettyNetwork() {
    this(Optional.empty(), transport -> {});
  }

  private NettyNetwork(Optional<TlsContexts> tls, Consumer<NettyTransportBuilder> settings) {
    this.tls = tls;
    this.settings = settings;
  }

  /** Returns a network for a client, which encrypts all connections and presents its certificate. */
  public static NettyNetwork tls(TlsContexts contexts) {
    return new NettyNetwork(
        Optional.of(contexts),
        transport -> {
          throw new InvalidConfigException(
              "a server with TLS needs a PeerIdentity: call NettyNetwork.tls(contexts, hosts)");
        });
  }

  /** Like {@link #tls(TlsContexts)}, for a server. {@code hosts} keeps the certificate of a client from acting as a host. */
  public static NettyNetwork tls(TlsContexts contexts, PeerIdentity hosts) {
    return new NettyNetwork(
        Optional.of(contexts), transport -> transport.tls(contexts).peerIdentity(hosts));
  }

  /** Returns this network with further settings for a server, such as {@code transport -> transport.bind("0.0.0.0:7000")}. */
  public NettyNetwork with(Consumer<NettyTransportBuilder> more) {
    return new NettyNetwork(tls, settings.andThen(more));
  }

  @Override
  public NettyNetwork forClient(Path certificate, Path key, Path trustedAuthorities) {
    return tls(
        ReloadingTls.load(
            TlsSettings.builder()
                .certificate(certificate, key)
                .trustedAuthorities(trustedAuthorities)
                .build()));
  }

  @Override
  public Transport transport(NodeId self, String endpoint) {
    NettyTransportBuilder transport = NettyTransport.builder(self).peer(self, endpoint);
    settings.accept(transport);
    return transport.build();
  }

  @Override
  public Dialer dialer() {
    return new NettyDialer(0, tls);
  }
}
