package io.balsa.kv.differential;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.balsa.kv.daemon.BalsaMain;
import io.balsa.kv.server.TestPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A single-member cluster of etcd or Balsa in a separate process on free loopback ports, started with the same flags.
 * Thread-safe.
 */
final class ServerProcess implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 180;
  private static final int LOG_LINES_MAX = 50;

  private final String name;
  private final Process process;
  private final int port;
  private final Deque<String> log = new ArrayDeque<>();
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  private ServerProcess(String name, List<String> executable, Path dir) throws IOException {
    this.name = name;
    this.port = TestPorts.next();
    int peerPort = TestPorts.next();
    List<String> command = new ArrayList<>(executable);
    command.add("--name=m0");
    command.add("--data-dir=" + dir.resolve("data"));
    command.add("--listen-client-urls=http://127.0.0.1:" + port);
    command.add("--advertise-client-urls=http://127.0.0.1:" + port);
    command.add("--listen-peer-urls=http://127.0.0.1:" + peerPort);
    command.add("--initial-advertise-peer-urls=http://127.0.0.1:" + peerPort);
    command.add("--initial-cluster=m0=http://127.0.0.1:" + peerPort);
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(ServerProcess::isServerSetting);
    this.process = builder.start();
    Thread reader = new Thread(this::readLog, name + "-log");
    reader.setDaemon(true);
    reader.start();
  }

  private static boolean isServerSetting(String variable) {
    return variable.startsWith("ETCD_")
        || variable.endsWith("JAVA_OPTIONS")
        || variable.equals("JAVA_TOOL_OPTIONS");
  }

  /** Starts a real etcd. Skips the test if none is installed, or if it is older than 3.7. */
  static ServerProcess etcd(Path dir) throws Exception {
    assumeTrue(
        isInstalled("etcd") && version("etcd").compareTo("3.7") >= 0,
        "skipped: etcd 3.7 isn't on the PATH");
    return new ServerProcess("etcd", List.of("etcd"), dir).awaitReady();
  }

  static ServerProcess balsa(Path dir) throws Exception {
    return new ServerProcess(
            "balsa",
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dbalsa.log.level=info",
                "-cp",
                System.getProperty("java.class.path"),
                BalsaMain.class.getName()),
            dir)
        .awaitReady();
  }

  /** Returns the first line that the program prints with {@code --version}, without its description. */
  private static String version(String program) throws IOException {
    Process printing = new ProcessBuilder(program, "--version").start();
    try (BufferedReader lines = printing.inputReader(StandardCharsets.UTF_8)) {
      return String.valueOf(lines.readLine()).replaceFirst(".*: ", "");
    }
  }

  static boolean isInstalled(String program) {
    return Optional.ofNullable(System.getenv("PATH")).stream()
        .flatMap(path -> Arrays.stream(path.split(":")))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }

  /** Reads until the process exits; otherwise the server would block on a full pipe. */
  private void readLog() {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        addLogLine(line);
        if (line.contains("ready to serve client requests")) {
          ready.complete(null);
        }
      }
    } catch (IOException e) {
      addLogLine("failed to read the log: " + e);
    }
    ready.completeExceptionally(new IOException(this + " exited before it was ready"));
  }

  private synchronized void addLogLine(String line) {
    log.add(line);
    if (log.size() > LOG_LINES_MAX) {
      log.remove();
    }
  }

  private ServerProcess awaitReady() throws Exception {
    try {
      ready.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return this;
    } catch (Exception e) {
      close();
      throw new AssertionError(this + " didn't become ready; the end of its log: " + logTail(), e);
    }
  }

  String name() {
    return name;
  }

  int port() {
    return port;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the last lines of the log. */
  synchronized String logTail() {
    return String.join("\n", log);
  }

  @Override
  public String toString() {
    return name + " on port " + port;
  }

  @Override
  public void close() {
    process.destroyForcibly();
    try {
      process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new IOException("interrupted while stopping " + this, e));
    }
  }
}
