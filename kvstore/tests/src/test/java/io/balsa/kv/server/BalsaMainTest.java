package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.daemon.BalsaMain;
import io.balsa.kv.testkit.process.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The server process: its exit codes, its error output and the log line that reports readiness. */
@Timeout(120)
@Tag("slow")
final class BalsaMainTest {
  @TempDir private Path dir;

  @Test
  void versionOutputStartsWithEtcdVersion() throws Exception {
    Process process = balsa("--version");
    assertThat(output(process).lines().findFirst()).contains("etcd Version: 3.7.4");
    assertThat(process.waitFor()).isZero();
  }

  @Test
  void unknownFlagExitsWithCodeTwo() throws Exception {
    Process process = balsa("--nope=1", "--data-dir=" + dir.resolve("data"));
    assertThat(output(process)).isEqualTo("balsa: unknown flag --nope; see --help\n");
    assertThat(process.waitFor()).isEqualTo(2);
    assertThat(dir.resolve("data")).doesNotExist();
  }

  @Test
  void portInUseExitsWithCodeOneAndCreatesNoData() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Process process =
          balsa(
              "--data-dir=" + dir.resolve("data"),
              "--listen-client-urls=http://127.0.0.1:" + taken.getLocalPort());
      assertThat(output(process)).startsWith("balsa: can't listen for clients on ").hasLineCount(1);
      assertThat(process.waitFor()).isEqualTo(1);
      assertThat(dir.resolve("data")).doesNotExist();
    }
  }

  @Test
  void lackOfDirectMemoryExitsWithCodeThree() throws Exception {
    Process process =
        balsa(
            List.of("-XX:MaxDirectMemorySize=1k"),
            "--data-dir=" + dir.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + FreePorts.take(),
            "--listen-peer-urls=http://127.0.0.1:" + FreePorts.take());
    try {
      assertThat(process.waitFor(100, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(output(process)).isEqualTo(3);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void sigtermStopsServerWithExitCodeZero() throws Exception {
    int clientPort = FreePorts.take();
    int peerPort = FreePorts.take();
    for (int start = 1; start <= 2; start++) {
      Process process =
          balsa(
              "--data-dir=" + dir.resolve("data"),
              "--listen-client-urls=http://127.0.0.1:" + clientPort,
              "--listen-peer-urls=http://127.0.0.1:" + peerPort,
              "--initial-advertise-peer-urls=http://127.0.0.1:" + peerPort);
      try (BufferedReader log = process.inputReader(StandardCharsets.UTF_8)) {
        List<String> lines = new ArrayList<>();
        for (String line = log.readLine(); line != null; line = log.readLine()) {
          lines.add(line);
          if (line.contains("ready to serve client requests")) {
            process
                .toHandle()
                .destroy(); // Sends SIGTERM and keeps the streams open, unlike Process.destroy().
          }
        }
        assertThat(lines).anyMatch(line -> line.contains("ready to serve client requests"));
        assertThat(process.waitFor()).as("the log: %s", lines).isZero();
      } finally {
        process.destroyForcibly();
      }
    }
  }

  @Test
  void sigtermDuringTheStartExitsWithCodeZero() throws Exception {
    try (ServerSocket silentPeer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String own = "http://127.0.0.1:" + FreePorts.take();
      Process process =
          balsa(
              "--data-dir=" + dir.resolve("data"),
              "--listen-client-urls=http://127.0.0.1:" + FreePorts.take(),
              "--listen-peer-urls=" + own,
              "--initial-advertise-peer-urls=" + own,
              "--initial-cluster=default=%s,b=http://127.0.0.1:%d"
                  .formatted(own, silentPeer.getLocalPort()),
              "--initial-cluster-state=existing");
      silentPeer.setSoTimeout(100_000);
      try (var _ = silentPeer.accept()) {
        process.toHandle().destroy();
        assertThat(process.waitFor()).as(output(process)).isZero();
      } finally {
        process.destroyForcibly();
      }
    }
  }

  private static String output(Process process) throws Exception {
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return output;
  }

  private static Process balsa(String... args) throws IOException {
    return balsa(List.of(), args);
  }

  private static Process balsa(List<String> options, String... args) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-Dbalsa.log.level=info",
                "-cp",
                System.getProperty("java.class.path"),
                BalsaMain.class.getName()));
    command.addAll(1, options);
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    // Remove inherited settings. The JVM prints an extra line if it finds options in the
    // environment.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.startsWith("ETCD_") || name.endsWith("JAVA_OPTIONS"));
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    return builder.start();
  }
}
