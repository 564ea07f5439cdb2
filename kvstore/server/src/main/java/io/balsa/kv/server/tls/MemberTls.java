package io.balsa.kv.server.tls;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.TlsFlags;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The TLS contexts of a member's ports, reloaded when a certificate file changes. Immutable and thread-safe. */
public final class MemberTls {
  /**
   * The protocols of the client port, in order of preference. A client that offers both isn't a gRPC client, and the
   * port serves such clients only over HTTP/1.1.
   */
  private static final List<String> CLIENT_PROTOCOLS = List.of("http/1.1", "h2");

  private final Optional<ReloadingTls> clientPort;
  private final Optional<TlsContexts> peerPort;
  private final TlsContexts toPeers;

  private MemberTls(
      Optional<ReloadingTls> clientPort, Optional<TlsContexts> peerPort, TlsContexts toPeers) {
    this.clientPort = clientPort;
    this.peerPort = peerPort;
    this.toPeers = toPeers;
  }

  /**
   * Loads the certificates. Returns empty if the flags request a self-signed certificate, which {@link #in} loads from
   * the data directory.
   *
   * @throws StartupException if a file is missing or invalid
   */
  public static Optional<MemberTls> fromFiles(ServerConfig config) {
    return config.clientTls().isSelfSigned() || config.peerTls().isSelfSigned()
        ? Optional.empty()
        : Optional.of(in(config.dataDir(), config));
  }

  /**
   * Loads the certificates, and generates missing self-signed certificates in the data directory.
   *
   * @throws StartupException if a file is missing or invalid, or if a certificate can't be generated
   */
  public static MemberTls in(Path dataDir, ServerConfig config) {
    ServerConfig.Urls urls = config.urls();
    TlsFlags client = config.clientTls();
    Path fixtures = dataDir.resolve("fixtures");
    Optional<ReloadingTls> clientPort =
        client.isEnabled()
            ? Optional.of(
                load(
                    "clients",
                    withOwnCertificate(
                            client,
                            fixtures.resolve("client"),
                            hosts(urls.listenWithClientTls(), urls.advertiseClient()))
                        .applicationProtocols(CLIENT_PROTOCOLS)))
            : Optional.empty();
    TlsFlags peer = config.peerTls();
    Optional<TlsContexts> peerPort =
        peer.isEnabled()
            ? Optional.of(
                load(
                    "peers",
                    withOwnCertificate(
                        peer,
                        fixtures.resolve("peer"),
                        hosts(urls.listenPeer(), urls.advertisePeer()))))
            : Optional.empty();
    return new MemberTls(clientPort, peerPort, peerPort.orElseGet(() -> toPeers(config)));
  }

  private static ReloadingTls load(String purpose, TlsSettings.Builder settings) {
    try {
      return ReloadingTls.load(settings.purpose(purpose).build());
    } catch (InvalidConfigException e) {
      throw new StartupException("can't use TLS for " + purpose + ": " + e.getMessage(), e);
    }
  }

  private static TlsSettings.Builder withOwnCertificate(
      TlsFlags flags, Path dir, List<String> hosts) {
    TlsSettings.Builder settings = flags.settings();
    if (flags.isSelfSigned()) {
      try {
        TlsFlags.KeyFiles own = SelfSignedCertificate.in(dir, hosts, flags.selfSignedYears());
        settings.certificate(own.certificate(), own.key()).trustAnyServer(true);
      } catch (NoClassDefFoundError e) {
        throw new StartupException(
            "--auto-tls and --peer-auto-tls need the dependency org.bouncycastle:bcpkix-jdk18on",
            e);
      }
    }
    return settings;
  }

  private static List<String> hosts(List<URI> listen, List<URI> advertise) {
    return Stream.concat(listen.stream(), advertise.stream())
        .map(url -> HostAndPort.of(url).host())
        .distinct()
        .toList();
  }

  /**
   * Returns the contexts for requests to the https peer URLs of other members. Doesn't access the data directory,
   * because a new member contacts its peers before it has one.
   *
   * @throws StartupException if a file is missing or invalid
   */
  public static TlsContexts toPeers(ServerConfig config) {
    TlsFlags peer = config.peerTls();
    return load("peers", peer.settings().trustAnyServer(peer.isSelfSigned()));
  }

  /** Returns the contexts for requests to the https peer URLs of other members. */
  public TlsContexts toPeers() {
    return toPeers;
  }

  public Optional<ReloadingTls> clientPort() {
    return clientPort;
  }

  /** Returns the settings of the peer port, with this member's certificate for it. */
  public PeerPort peerPort(ServerConfig config) {
    return new PeerPort(
        config.urls().listenPeer().get(0),
        config.reusePort(),
        config.memory().bytes(Part.SEND_QUEUES),
        peerPort,
        config.peerTls().verifiesAddresses());
  }
}
