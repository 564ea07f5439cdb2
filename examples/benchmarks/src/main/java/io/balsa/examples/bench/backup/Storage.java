package io.balsa.examples.bench.backup;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A new, empty location for an archive: a directory, or a bucket of a SeaweedFS process. Not thread-safe. */
final class Storage implements AutoCloseable {
  static final Map<String, String> CREDENTIALS =
      Map.of("AWS_ACCESS_KEY_ID", "bench", "AWS_SECRET_ACCESS_KEY", "bench-secret");

  /** The server checks the signatures of Balsa. The requests of this class are anonymous. */
  private static final String IDENTITIES =
      """
    {"identities": [{"name": "anonymous", "actions": ["Admin"]},
      {"name": "bench", "actions": ["Read", "Write", "List"],
       "credentials": [{"accessKey": "bench", "secretKey": "bench-secret"}]}]}
    """;

  private static final List<String> PARTS = List.of("-s3", "-master", "-volume", "-filer");

  private final Optional<Path> weed;
  private final Path dir = Trees.temporary("balsa-archive-");
  private final List<Integer> ports = FreePorts.take(2 * PARTS.size());
  private final String endpoint = "http://" + FreePorts.HOST + ":" + ports.get(0);
  private final ExitHook exitHook = new ExitHook("close-storage", this::close);
  private volatile Optional<ProcessRef> server = Optional.empty();

  /** @param weed the program of SeaweedFS; empty for a directory */
  Storage(Optional<Path> weed) {
    this.weed = weed;
    exitHook.register();
    weed.ifPresent(program -> startServer());
  }

  private String url() {
    return weed.isEmpty()
        ? "file://" + dir
        : "s3://bench/archive?region=us-east-1&endpoint=" + endpoint;
  }

  String flag() {
    return "--balsa-backup-url=" + url();
  }

  /** Runs {@code balsactl backup} on the archive, and returns its output. */
  String run(String subcommand, List<String> options) {
    ProcessBuilder tool =
        new ProcessBuilder(
            ServerProgram.balsa().tool().toString(), "backup", subcommand, "--from=" + url());
    tool.command().addAll(options);
    tool.environment().putAll(CREDENTIALS);
    return Programs.run(tool, "");
  }

  /** Returns a text that changes with every upload. */
  String listing() {
    return Trees.unchecked(
        () -> {
          if (weed.isPresent()) {
            return request("GET", "/bench?max-keys=10000");
          }
          try (Stream<Path> files = Files.walk(dir)) {
            return files
                .sorted()
                .map(file -> file + " " + file.toFile().lastModified())
                .toList()
                .toString();
          }
        });
  }

  /** Starts SeaweedFS, and waits until it stores objects. */
  void startServer() {
    List<String> command =
        new ArrayList<>(List.of(weed.orElseThrow().toString(), "-logtostderr", "server", "-s3"));
    command.addAll(List.of("-dir=" + dir, "-ip=" + FreePorts.HOST, "-ip.bind=" + FreePorts.HOST));
    command.addAll(List.of("-master.peers=none", "-master.telemetry=false", "-s3.port.iceberg=0"));
    command.add("-volume.max=100");
    command.add("-s3.config=" + Trees.replace(dir.resolve("s3.json"), IDENTITIES));
    var port = ports.iterator();
    for (String part : PARTS) {
      command.addAll(List.of(part + ".port=" + port.next(), part + ".port.grpc=" + port.next()));
    }
    Path log = dir.resolve("weed.log");
    ProcessRef started = ProcessRef.of(Programs.start(log, command, Map.of()));
    server = Optional.of(started);
    if (!Await.holds(Startup.PATIENCE, () -> !started.isAlive() || storesObjects())
        || !started.isAlive()) {
      throw new HarnessException(
          "SeaweedFS doesn't start: " + Trees.unchecked(() -> Files.readString(log)));
    }
  }

  private boolean storesObjects() {
    try {
      return request("PUT", "/bench/probe").isEmpty(); // also creates the bucket
    } catch (IOException e) {
      return false;
    }
  }

  private String request(String method, String path) throws IOException {
    var http = (HttpURLConnection) URI.create(endpoint + path).toURL().openConnection();
    http.setRequestMethod(method);
    http.setReadTimeout(10_000);
    if (method.equals("PUT")) {
      http.setDoOutput(true);
      http.getOutputStream().write(1);
    }
    try (InputStream body = http.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  void killServer() {
    server.ifPresent(ProcessRef::kill);
    Await.until(
        "SeaweedFS has exited",
        Startup.PATIENCE,
        () -> server.filter(ProcessRef::isAlive).isEmpty());
  }

  /** SeaweedFS creates a socket file for most ports, always in /tmp. */
  private void deleteSockets() {
    var port = ports.iterator();
    for (String part : PARTS) {
      Trees.delete(Path.of("/tmp/seaweedfs" + part + "-" + port.next() + ".sock"));
      Trees.delete(Path.of("/tmp/seaweedfs" + part + "-grpc-" + port.next() + ".sock"));
    }
  }

  @Override
  public void close() {
    killServer();
    Trees.delete(dir);
    server.ifPresent(killed -> deleteSockets());
    exitHook.remove();
  }
}
