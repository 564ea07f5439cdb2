package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.transport.netty.NettyDialer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the processes of the job queue. */
@Timeout(180)
class JobProcessTest {
  /** Ended by SIGTERM. */
  private static final int TERMINATED = 143;

  @TempDir private Path dir;

  private Process start(String id, int port, int first) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            JobQueueExample.class.getName(),
            id,
            "127.0.0.1:" + port,
            "n1=127.0.0.1:" + first,
            dir.resolve(id).toString())
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve(id + ".log").toFile())
        .start();
  }

  @Test
  void processEndsWithItsNode() throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.take(2);
    int first = ports.get(0);
    Process one = start("n1", first, first);
    Process two = start("n2", ports.get(1), first);
    try (RaftClient client =
        RaftClient.builder(NettyDialer.plaintext(), "127.0.0.1:" + first)
            .timeout(Duration.ofMinutes(2))
            .connect()) {
      RaftAdmin admin = RaftAdmin.of(client);
      assertThatThrownBy(() -> admin.execute(List.of("remove", "0", "n1")))
          .hasMessageContaining("at least one voter");

      admin.execute(List.of("add", "0", "127.0.0.1:" + ports.get(1)));
      admin.execute(List.of("ready", "127.0.0.1:" + ports.get(1)));
      assertThat(admin.execute(List.of("status"))).contains("n2 at", "voters=[n1, n2]");

      admin.execute(List.of("remove", "0", "n2"));
      assertThat(two.waitFor()).isZero();

      one.destroy();
      assertThat(one.waitFor()).isEqualTo(TERMINATED);
    } finally {
      one.destroyForcibly();
      two.destroyForcibly();
    }
  }
}
