package io.balsa.kv.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs {@code curl} against one server. Not thread-safe. */
final class Curl {
  private static final int TIMEOUT_SECONDS = 60;
  private static final String STATUS_MARK = "\n<status> ";

  private final Cluster server;

  Curl(Cluster server) {
    Prerequisite.CURL.assume(Programs.onPath("curl").isPresent());
    this.server = server;
  }

  record Reply(int status, String body) {}

  /** Sends a POST request, as in etcd's documentation. */
  Reply post(String path, String body, String... options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-X", "POST", "-d", body));
    arguments.addAll(List.of(options));
    return get(path, arguments.toArray(String[]::new));
  }

  Reply get(String path, String... options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-L", "-w", STATUS_MARK + "%{http_code}"));
    arguments.addAll(List.of(options));
    Process process = start(path, arguments);
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as("exit code of curl for %s: %s", path, output).isZero();
    int mark = output.lastIndexOf(STATUS_MARK);
    int status = Integer.parseInt(output.substring(mark + STATUS_MARK.length()));
    return new Reply(status, output.substring(0, mark).stripTrailing());
  }

  /** Opens a streaming request. */
  Lines stream(String path, String body) throws IOException {
    return new Lines(start(path, List.of("-N", "-X", "POST", "-d", body)));
  }

  private Process start(String path, List<String> arguments) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("curl", "-sS", "--max-time", String.valueOf(TIMEOUT_SECONDS)));
    command.addAll(arguments);
    command.add("http://127.0.0.1:" + server.member(0).clientPort() + path);
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  /** The output lines of a running curl process. */
  static final class Lines implements AutoCloseable {
    private final Process process;
    private final BufferedReader lines;

    private Lines(Process process) {
      this.process = process;
      this.lines = process.inputReader(StandardCharsets.UTF_8);
    }

    String next() throws IOException {
      return String.valueOf(lines.readLine());
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
