package pinned.library;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;

/** The code of docs/library/tls.md. */
final class Tls {
  static void configure(RaftServer.Builder server, RaftClient.Builder client, String self, Path certificates) {
    TlsSettings settings =
        TlsSettings.builder()
            .certificate(certificates.resolve(self + ".pem"), certificates.resolve(self + ".key"))
            .trustedAuthorities(certificates.resolve("ca.pem"))
            .build();
    server.network(NettyNetwork.tls(ReloadingTls.load(settings), PeerIdentity.commonName()));
    client.network(NettyNetwork.tls(ReloadingTls.load(settings)));
    PeerIdentity hosts = (certificate, node) ->
        node.value().startsWith("host-") && PeerIdentity.commonName().matches(certificate, node);
  }

  /** Encrypts all connections, and accepts only nodes with a certificate that our CA has issued for their id. */
  static NettyTransport transport(
      NodeId self, Map<NodeId, InetSocketAddress> addresses, Path certificates) {
    TlsSettings settings =
        TlsSettings.builder()
            .certificate(certificates.resolve(self + ".pem"), certificates.resolve(self + ".key"))
            .trustedAuthorities(certificates.resolve("ca.pem"))
            .build();
    return NettyTransport.builder(self)
        .peers(addresses)
        .tls(ReloadingTls.load(settings))
        .peerIdentity(PeerIdentity.commonName())
        .build();
  }
}
