package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import java.net.InetSocketAddress;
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
    Certificates.write(dir, "n1", "n2");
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
