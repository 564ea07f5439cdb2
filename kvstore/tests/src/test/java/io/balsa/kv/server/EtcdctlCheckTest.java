package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code etcdctl check} against three members. It must report its measurements, but may fail on a slow machine.
 */
@Timeout(600)
@Tag("long")
final class EtcdctlCheckTest {
  private static final long MINUTES_MAX = 5;

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(
      strings = {"perf --load=s", "perf --load=s --auto-compact --auto-defrag", "datascale"})
  void checkCompletesAndDeletesItsKeys(String what) throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcdctl").isPresent());
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      String output = check(cluster, what);
      if (what.startsWith("perf")) {
        assertThat(output).contains("Throughput", "Slowest request took", "Stddev");
      } else {
        assertThat(output).contains("Approximate system memory used");
      }
      String left =
          EtcdctlProcess.run(
                  dir, endpoint(cluster), "get", "--prefix", "/etcdctl-check", "--keys-only")
              .out();
      assertThat(left).as("remaining keys").isEmpty();
    }
  }

  private static String endpoint(Cluster cluster) {
    return "--endpoints=127.0.0.1:" + cluster.member(0).clientPort();
  }

  private static String check(Cluster cluster, String what)
      throws IOException, InterruptedException {
    List<String> command =
        List.of("sh", "-c", "exec etcdctl " + endpoint(cluster) + " check " + what);
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    Process process = builder.start();
    try {
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)).as(output).isTrue();
      System.out.println(output);
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}
