package io.balsa.examples.readme;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;

/** The counter of {@link EmbeddingExample} with TLS. docs/library/tls.md contains the code between the markers. */
public final class TlsExample {
  private TlsExample() {}

  // example:tls
  /** Encrypts all connections, and accepts only nodes with a certificate that our CA has issued for their id. */
  static NettyTransport transport(
      NodeId self, Map<NodeId, InetSocketAddress> addresses, Path certificates) {
    TlsSettings settings =
        TlsSettings.builder()
            .certificate(certificates.resolve(self + ".pem"), certificates.resolve(self + ".key"))
            .trustedAuthorities(certificates.resolve("ca.pem"))
            .build();
    return NettyTransport.builder(self).peers(addresses).tls(ReloadingTls.load(settings)).build();
  }

  // example:end

  /** Starts the node of this process. Differs from {@link EmbeddingExample#start} only by using TLS. */
  public static RaftNode<Long> start(
      Counter counter,
      NodeId self,
      Map<NodeId, InetSocketAddress> addresses,
      Path data,
      Path certificates) {
    return RaftNode.builder(self, counter)
        .initialVoters(addresses.keySet())
        .transport(transport(self, addresses, certificates))
        .logStore(FileLogStore.at(data.resolve("log")))
        .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots")))
        .start();
  }
}
