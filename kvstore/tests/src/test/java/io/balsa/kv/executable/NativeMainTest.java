package io.balsa.kv.executable;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the main class of the native executable in a JVM, which needs no GraalVM. */
final class NativeMainTest {
  private static final int TIMEOUT_SECONDS = 60;

  @Test
  void serverLogsAsItsFlagsSay(@TempDir Path dir) throws IOException, InterruptedException {
    Process server =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                NativeMain.class.getName(),
                "--data-dir=" + dir,
                "--listen-client-urls=http://127.0.0.1:" + FreePorts.take(),
                "--advertise-client-urls=http://127.0.0.1:2379",
                "--listen-peer-urls=http://127.0.0.1:" + FreePorts.take(),
                "--log-format=json")
            .redirectErrorStream(true)
            .start();
    CompletableFuture.delayedExecutor(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .execute(server::destroyForcibly);
    try (BufferedReader log = server.inputReader()) {
      assertThat(log.lines().filter(line -> line.contains("ready to serve")).findFirst())
          .hasValueSatisfying(line -> assertThat(line).startsWith("{"));
    } finally {
      server.destroyForcibly().waitFor();
    }
  }
}
