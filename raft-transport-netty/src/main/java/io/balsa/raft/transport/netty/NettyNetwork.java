package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Connects servers and clients over TCP, with or without TLS. Immutable. */
public final class NettyNetwork implements Transport.Network {
  private final Optional<TlsContexts> tls;
  private final Plaintext plaintext;
  private final Consumer<NettyTransportBuilder> settings;

  /** Creates a network without TLS, which works only on loopback addresses. Others need {@link #tls} or {@link #plaintext}. */
  public NettyNetwork() {
    this(Optional.empty(), Plaintext.LOOPBACK, transport -> {});
  }

  private NettyNetwork(
      Optional<TlsContexts> tls, Plaintext plaintext, Consumer<NettyTransportBuilder> settings) {
    this.tls = tls;
    this.plaintext = plaintext;
    this.settings = settings;
  }

  /** Returns a network without TLS for all addresses. Every process that reaches a port can read the data and act as a host. */
  public static NettyNetwork plaintext() {
    return new NettyNetwork(
        Optional.empty(), Plaintext.ANYWHERE, NettyTransportBuilder::allowPlaintext);
  }

  /** Returns a network that encrypts all connections, and presents a certificate. That of a host must have its name as the common name. */
  public static NettyNetwork tls(TlsContexts contexts) {
    return tls(contexts, PeerIdentity.commonName());
  }

  /** Like {@link #tls(TlsContexts)}, with another check of the hosts' certificates. It must keep a client from acting as a host. */
  public static NettyNetwork tls(TlsContexts contexts, PeerIdentity hosts) {
    return new NettyNetwork(
        Optional.of(contexts),
        Plaintext.LOOPBACK,
        transport -> transport.tls(contexts).peerIdentity(hosts));
  }

  /** Returns this network with further settings for a server, such as {@code transport -> transport.bind("0.0.0.0:7000")}. */
  public NettyNetwork with(Consumer<NettyTransportBuilder> more) {
    return new NettyNetwork(tls, plaintext, settings.andThen(more));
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

  @Internal
  @Override
  public NettyNetwork forPlaintextClient() {
    return plaintext();
  }

  /** With your own {@link TlsContexts}, whose certificate is hidden, returns the host's name. */
  @Override
  public Optional<String> nameOf(NodeId self) {
    return tls.flatMap(contexts ->
        contexts instanceof ReloadingTls files
            ? files.certificate().flatMap(CertificateNames::commonName)
            : Optional.of(self.value()));
  }

  @Override
  public Transport transport(NodeId self, String endpoint) {
    NettyTransportBuilder transport = NettyTransport.builder(self).peer(self, endpoint);
    settings.accept(transport);
    return transport.build();
  }

  @Override
  public Dialer dialer() {
    return new NettyDialer(0, tls, plaintext);
  }
}
