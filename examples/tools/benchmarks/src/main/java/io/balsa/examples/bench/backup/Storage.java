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
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A new, empty location for an archive: a directory, or a bucket of a local S3 server. Not thread-safe. */
final class Storage implements AutoCloseable {
  private static final Map<String, String> CREDENTIALS =
      Map.of("AWS_ACCESS_KEY_ID", "bench", "AWS_SECRET_ACCESS_KEY", "bench-secret");

  /** The users of the SeaweedFS server. Balsa must sign its requests as "bench"; the requests of this class are anonymous. */
  private static final String IDENTITIES =
      """
      {"identities": [{"name": "anonymous", "actions": ["Admin"]},
        {"name": "bench", "actions": ["Read", "Write", "List"],
         "credentials": [{"accessKey": "bench", "secretKey": "bench-secret"}]}]}
      """;

  private static final List<String> PARTS = List.of("-s3", "-master", "-volume", "-filer");

  private final Kind kind;
  private final Path dir = Trees.temporary("balsa-archive-");
  private final List<Integer> ports = FreePorts.take(2 * PARTS.size());
  private final String address = FreePorts.HOST + ":" + ports.get(0);
  private final ExitHook exitHook = new ExitHook("close-storage", this::close);
  private volatile Optional<ProcessRef> server = Optional.empty();

  /** The kinds of storage. SeaweedFS runs with a versioned bucket, and MinIO with TLS. */
  enum Kind {
    directory,
    seaweedfs,
    minio
  }

  Storage(Kind kind) {
    this.kind = kind;
    exitHook.register();
    if (kind != Kind.directory) {
      startServer();
    }
  }

  /** Returns Balsa's server program, with the archive's credentials in its environment. */
  ServerProgram server() {
    return ServerProgram.balsa().withEnvironment(environment());
  }

  private Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>(CREDENTIALS);
    if (kind == Kind.minio) {
      variables.put("AWS_CA_BUNDLE", dir.resolve("certs/public.crt").toString());
    }
    return variables;
  }

  private String url() {
    return kind == Kind.directory
        ? "file://" + dir
        : "s3://bench/archive?region=us-east-1&endpoint="
            + (kind == Kind.minio ? "https://" : "http://")
            + address;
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
    tool.environment().putAll(environment());
    return Programs.run(tool, "");
  }

  /** Starts the server, and waits until it serves. */
  void startServer() {
    Path log = dir.resolve("server.log");
    Map<String, String> root =
        Map.of("MINIO_ROOT_USER", "bench", "MINIO_ROOT_PASSWORD", "bench-secret");
    ProcessRef started =
        ProcessRef.of(Programs.start(log, kind == Kind.minio ? minio() : seaweedFs(), root));
    server = Optional.of(started);
    Supplier<String> output = () -> Trees.unchecked(() -> Files.readString(log));
    BooleanSupplier serves =
        kind == Kind.minio ? () -> output.get().contains("API: ") : this::storesVersions;
    if (!Await.holds(Startup.PATIENCE, () -> !started.isAlive() || serves.getAsBoolean())
        || !started.isAlive()) {
      throw new HarnessException(kind + " doesn't start: " + output.get());
    }
  }

  private List<String> minio() {
    Path certs = dir.resolve("certs");
    if (!Files.exists(certs)) {
      Trees.create(certs);
      Trees.create(dir.resolve("data/bench"));
      String openssl =
          "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bench -keyout private.key -out public.crt -addext subjectAltName=IP:";
      var _ =
          Programs.run(
              new ProcessBuilder((openssl + FreePorts.HOST).split(" ", -1))
                  .directory(certs.toFile()),
              "");
    }
    return List.of(
        Programs.requireOnPath("minio").toString(),
        "server",
        "--address=" + address,
        "--console-address=" + FreePorts.HOST + ":" + ports.get(1),
        "--certs-dir=" + certs,
        dir.resolve("data").toString());
  }

  private List<String> seaweedFs() {
    List<String> command =
        new ArrayList<>(
            List.of(Programs.requireOnPath("weed").toString(), "-logtostderr", "server", "-s3"));
    command.addAll(List.of("-dir=" + dir, "-ip=" + FreePorts.HOST, "-ip.bind=" + FreePorts.HOST));
    command.addAll(List.of("-master.peers=none", "-master.telemetry=false", "-s3.port.iceberg=0"));
    command.add("-volume.max=100");
    command.add("-s3.config=" + Trees.replace(dir.resolve("s3.json"), IDENTITIES));
    var port = ports.iterator();
    for (String part : PARTS) {
      command.addAll(List.of(part + ".port=" + port.next(), part + ".port.grpc=" + port.next()));
    }
    return command;
  }

  private boolean storesVersions() {
    try {
      put("/bench/probe", "x"); // also creates the bucket
      put(
          "/bench?versioning",
          "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void put(String path, String body) throws IOException {
    var http = (HttpURLConnection) URI.create("http://" + address + path).toURL().openConnection();
    http.setRequestMethod("PUT");
    http.setRequestProperty("Content-Type", "text/xml");
    http.setReadTimeout(10_000);
    http.setDoOutput(true);
    http.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    http.getInputStream().close();
  }

  void killServer() {
    server.ifPresent(ProcessRef::kill);
    Await.until(
        kind + " has exited", Startup.PATIENCE, () -> server.filter(ProcessRef::isAlive).isEmpty());
  }

  /** Deletes the socket files that SeaweedFS creates for most of its ports, always in /tmp. */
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
