package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.protocol.bootstrap.DirectoryState;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A process with a client's certificate and a host's disk passes for a host only until that host is removed. */
@Timeout(120)
@Tag("slow")
class RemovedHostTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final List<String> endpoints =
      FreePorts.take(3).stream().map(port -> "127.0.0.1:" + port).toList();
  @TempDir private Path dir;

  private record StoredHost(HostIdentity identity, Bytes clusterSecret)
      implements Transport.Inbound {
    @Override
    public void onMessages(NodeId from, List<GroupMessage> messages) {}

    @Override
    public void onPeerUnreachable(NodeId peer) {}
  }

  @Test
  void diskOfARemovedHostIsUseless() throws Exception {
    Certificates.write(dir, "n1", "n2", "early", "late");
    try (RaftServer n1 = start("n1")) {
      try (var _ = start("n2")) {
        n1.admin().bootstrap();
        n1.admin().awaitReady(PATIENCE);
      }
      assertThat(answerTo("early")).doesNotContain("isn't a member").contains("handler");

      try (var _ = start("n2")) {
        n1.admin().setReplicas(1);
        n1.admin().removeHost("n2");
        n1.admin().awaitReady(PATIENCE);
        Await.until("n1 has a new secret", PATIENCE, () -> Files.exists(dir.resolve("n1/secrets")));
      }
      assertThat(dir.resolve("n2/secrets")).doesNotExist();
      assertThat(answerTo("late")).contains("isn't a member");
    }
    try (var _ = start("n1")) {
      assertThat(answerTo("late")).contains("isn't a member");
    }
  }

  /** Calls n1 as a host with the secret of n2's disk. A server has no handler for the request, so it fails in any case. */
  private String answerTo(String client) {
    DirectoryState stored;
    try (LogStore log = FileLogStore.at(dir.resolve("n2/log"))) {
      stored = DirectoryStateCodec.decode(log.readIdentity().orElseThrow());
    }
    NodeId self = NodeId.of(client);
    NodeId n1 = NodeId.of("n1");
    try (NettyTransport transport =
        NettyTransport.builder(self)
            .peer(self, endpoints.get(2))
            .peer(n1, endpoints.get(0))
            .tls(tlsOf(client))
            .build()) {
      transport.setEndpoint(self, endpoints.get(2));
      transport.start(new StoredHost(stored.identity(), stored.cluster().orElseThrow().secret()));
      return transport
          .request(n1, Bytes.ofLong(1), PATIENCE)
          .handle((answer, failure) -> String.valueOf(failure))
          .join();
    }
  }

  private RaftServer start(String name) {
    return RaftServer.builder(
            name, dir.resolve(name), "n1=" + endpoints.get(0) + ",n2=" + endpoints.get(1))
        .replicas(2)
        .config(
            RaftConfig.builder()
                .electionTimeout(Duration.ofMillis(300))
                .heartbeatInterval(Duration.ofMillis(30))
                .build())
        .network(NettyNetwork.tls(tlsOf(name)))
        .start();
  }

  private ReloadingTls tlsOf(String name) {
    return ReloadingTls.load(
        TlsSettings.builder()
            .certificate(dir.resolve(name + ".pem"), dir.resolve(name + ".key"))
            .trustedAuthorities(dir.resolve("ca.pem"))
            .build());
  }
}
