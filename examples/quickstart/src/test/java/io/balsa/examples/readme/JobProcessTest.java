package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the processes of the job queue in docs/library/replicated-objects.md. */
@Timeout(180)
class JobProcessTest {
  /** Ended by SIGTERM. */
  private static final int TERMINATED = 143;

  @TempDir private Path dir;

  private Process start(String id, int port, int first, int adminPort) throws IOException {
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
            dir.resolve(id).toString(),
            String.valueOf(adminPort))
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve(id + ".log").toFile())
        .start();
  }

  private static int send(int port, String method, String path, String body)
      throws InterruptedException {
    URI uri = URI.create("http://localhost:" + port + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).method(method, BodyPublishers.ofString(body)).build();
    try {
      return HttpClient.newHttpClient().send(request, BodyHandlers.discarding()).statusCode();
    } catch (IOException e) {
      return 0;
    }
  }

  private static void awaitReady(Process process, int adminPort) throws InterruptedException {
    while (send(adminPort, "GET", "/ready", "") != 200) {
      assertThat(process.isAlive()).isTrue();
    }
  }

  @Test
  void processEndsWithItsNode() throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.take(4);
    int first = ports.get(0);
    Process one = start("n1", first, first, ports.get(1));
    Process two = start("n2", ports.get(2), first, ports.get(3));
    try {
      awaitReady(one, ports.get(1));
      assertThat(send(ports.get(1), "PUT", "/members/n2", "127.0.0.1:" + ports.get(2)))
          .isEqualTo(200);
      awaitReady(two, ports.get(3));

      assertThat(send(ports.get(3), "DELETE", "/members/n2", "")).isEqualTo(200);
      assertThat(two.waitFor()).isZero();

      Process noAdminPort = start("n3", ports.get(2), first, ports.get(1));
      assertThat(noAdminPort.waitFor()).isEqualTo(1);

      one.destroy();
      assertThat(one.waitFor()).isEqualTo(TERMINATED);
    } finally {
      one.destroyForcibly();
      two.destroyForcibly();
    }
  }
}
