package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of docs/library/tls.md works. */
@Tag("slow")
final class TlsExampleTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");

  @Test
  void encryptedCounterReplicates(@TempDir Path dir) throws Exception {
    X509Bundle authority =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=CA")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Files.writeString(dir.resolve("ca.pem"), authority.getCertificatePEM());
    for (NodeId node : List.of(N1, N2)) {
      X509Bundle certificate =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=" + node)
              .addSanIpAddress("127.0.0.1")
              .buildIssuedBy(authority);
      Files.writeString(dir.resolve(node + ".pem"), certificate.getCertificatePEM());
      Files.writeString(dir.resolve(node + ".key"), certificate.getPrivateKeyPEM());
    }
    List<Integer> ports = FreePorts.take(2);
    Map<NodeId, InetSocketAddress> addresses =
        Map.of(
            N1, new InetSocketAddress("127.0.0.1", ports.get(0)),
            N2, new InetSocketAddress("127.0.0.1", ports.get(1)));
    try (RaftNode<Long> node =
            TlsExample.start(new Counter(), N1, addresses, dir.resolve("1"), dir);
        RaftNode<Long> node2 =
            TlsExample.start(new Counter(), N2, addresses, dir.resolve("2"), dir)) {
      node.bootstrap().awaitLeader(Duration.ofSeconds(20));
      node2.awaitLeader(Duration.ofSeconds(20));
      assertThat(EmbeddingExample.add(node, 5)).isInstanceOf(Outcome.Committed.class);
    }
  }
}
