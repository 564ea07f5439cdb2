package io.balsa.examples.library;

import static io.balsa.examples.library.JournalServer.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.examples.library.JournalServer.Journal;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.ReadMode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.AdminCommand;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.transport.netty.NettyNetwork;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The life of a cluster of {@link JournalServer}s, which an operator runs with {@link AdminCommand}. Meanwhile, two remote clients
 * contend for a lock, and append their fencing tokens to the journal.
 */
@Tag("long")
@Timeout(400)
final class ClusterLifeProcessIT {
  private static final List<String> HOSTS = List.of("n1", "n2", "n3", "n4", "n5");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Keeps the logs of a failed run. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path dir;

  private final Map<String, String> endpoints = new TreeMap<>();
  private final Map<String, Process> servers = new TreeMap<>();
  private final List<RaftClient> clients = new ArrayList<>();
  private final List<Repeater> writers = new ArrayList<>();
  private final List<Receipt> receipts = new CopyOnWriteArrayList<>();

  /** An acknowledged command, and whether its lock was still held afterwards. */
  private record Receipt(long position, long token, boolean wasHeld) {}

  @Test
  void commandsAndTokensSurviveScalingALostDiskAndARestore() {
    CertificateAuthority authority = new CertificateAuthority(dir, "ca");
    Stream.concat(HOSTS.stream(), Stream.of("admin", "app")).forEach(authority::issue);
    HOSTS.forEach(host -> endpoints.put(host, FreePorts.HOST + ":" + FreePorts.take()));
    HOSTS.forEach(host -> start(host, "n1", "n2", "n3"));
    assertThat(execute("app", "bootstrap").output()).contains("doesn't allow administration");
    admin("bootstrap");
    Stream.generate(this::connect).limit(2).forEach(clients::add);
    startWriters();
    settle("n1", "n2", "n3");

    Stream.of("n4", "n5").forEach(host -> admin("add-host", host, endpoint(host)));
    settle("n1", "n2", "n3", "n4", "n5");

    // Remove n1 too, although it is the only host in the clients' configuration.
    Stream.of("n1", "n2").forEach(host -> admin("remove-host", host));
    settle("n3", "n4", "n5");
    Stream.of("n1", "n2").forEach(this::kill);

    kill("n3");
    Trees.delete(dir.resolve("n3"));
    start("n3", "n4");
    settle("n3", "n4", "n5");

    // Wait for the archive first, because a restore loses what isn't archived yet. The group of the
    // locks isn't restored, because it would then grant no lock for a minute.
    stopWriters();
    awaitArchive();
    admin("delete-group", GROUP);
    admin("restore-group", GROUP);
    startWriters();
    settle("n3", "n4", "n5");
    stopWriters();
    assertJournalHasExactlyTheReceipts();
  }

  /**
   * Checks that the journal contains exactly the acknowledged commands. It can't contain others, because each call has waited for
   * its outcome.
   */
  private void assertJournalHasExactlyTheReceipts() {
    List<Receipt> ordered =
        receipts.stream().sorted(Comparator.comparing(Receipt::position)).toList();
    Stream<String> journal =
        clients
            .get(0)
            .group(GROUP)
            .query(ReadMode.LINEARIZABLE, Bytes.EMPTY)
            .join()
            .toUtf8()
            .lines();
    assertThat(journal.map(Long::valueOf))
        .doesNotHaveDuplicates()
        .containsExactlyElementsOf(ordered.stream().map(Receipt::token).toList());
    assertThat(ordered).extracting(Receipt::position).doesNotHaveDuplicates();
    assertThat(ordered.stream().filter(Receipt::wasHeld).map(Receipt::token))
        .hasSizeGreaterThan(receipts.size() / 2)
        .isSorted();
  }

  private void append(RaftClient client) {
    try (LockHold hold = client.locks().acquire("journal").join()) {
      Bytes position = client.group(GROUP).propose(Bytes.utf8(Long.toString(hold.token()))).join();
      receipts.add(new Receipt(position.getLong(0), hold.token(), hold.isValid()));
    }
  }

  private void startWriters() {
    clients.forEach(client ->
        writers.add(new Repeater("writer", () -> Duration.ofMillis(100), () -> append(client))));
  }

  private void stopWriters() {
    writers.forEach(writer -> writer.stop(PATIENCE));
    writers.clear();
  }

  /** Waits until the cluster is ready with these hosts, and has served enough commands for a snapshot. */
  private void settle(String... hosts) {
    admin("await-ready");
    int expected = receipts.size() + 20;
    if (!Await.holds(PATIENCE, () -> receipts.size() >= expected)) {
      stopWriters(); // Throws the failure of a writer.
    }
    assertThat(receipts).hasSizeGreaterThanOrEqualTo(expected);
    JsonObject status = JsonParser.parseString(status()).getAsJsonObject();
    assertThat(status.getAsJsonArray("hosts"))
        .map(host -> host.getAsJsonObject().get("name").getAsString())
        .containsExactly(hosts);
  }

  /** Returns the status as JSON. Ignores the exit code, because an election on a busy machine can make the cluster unready again. */
  private String status() {
    return execute("app", "status", "--json").output();
  }

  /** Waits until the archive yields all commands so far. */
  private void awaitArchive() {
    Archive archive =
        new Archive(ObjectStore.directory(dir.resolve("archive").resolve(GROUP)), Optional.empty());
    Await.until(
        "the archive has all commands",
        PATIENCE,
        () -> Trees.unchecked(() -> archivedCommands(archive)) == receipts.size());
  }

  private long archivedCommands(Archive archive) throws IOException {
    Path state = dir.resolve("archived");
    try (Journal journal = new Journal(state)) {
      archive
          .readLatest()
          .restore(SessionStateMachine.of(journal, ResultCodec.BYTES), LogPoint.LATEST);
      return journal.read(Journal::count);
    } finally {
      Trees.delete(state);
    }
  }

  private RaftClient connect() {
    return RaftClient.builder(endpoint("n1"))
        .network(NettyNetwork.tls(JournalServer.tls(dir, "app")))
        .timeout(PATIENCE)
        .connect();
  }

  private record Result(int code, String output) {}

  private void admin(String... words) {
    Result result = execute("admin", words);
    assertThat(result.code())
        .as("%s: %s; logs in %s", List.of(words), result.output(), dir)
        .isZero();
  }

  private Result execute(String user, String... words) {
    List<String> args =
        new ArrayList<>(
            List.of(
                "--cert=" + dir.resolve(user + ".pem"),
                "--key=" + dir.resolve(user + ".key"),
                "--cacert=" + dir.resolve("ca.pem"),
                "--timeout=" + PATIENCE.toSeconds()));
    args.add(endpoint("n3") + "," + endpoint("n4"));
    args.addAll(List.of(words));
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, UTF_8);
    return new Result(AdminCommand.run(args, stream, stream), output.toString(UTF_8));
  }

  private String endpoint(String host) {
    return Objects.requireNonNull(endpoints.get(host));
  }

  private void start(String host, String... others) {
    String seeds =
        Stream.concat(Stream.of(host), Stream.of(others))
            .map(name -> name + "=" + endpoint(name))
            .collect(Collectors.joining(","));
    List<String> command =
        List.of(
            System.getProperty("java.home") + "/bin/java",
            "-Xmx128m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote", // starts faster
            "-Djava.io.tmpdir="
                + dir, // for RocksDB's library, which a killed process leaves behind
            "-Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml",
            "-cp",
            System.getProperty("java.class.path"),
            JournalServer.class.getName(),
            dir.toString(),
            host,
            seeds);
    servers.put(host, Programs.start(dir.resolve(host + ".log"), command, Map.of()));
  }

  private void kill(String host) {
    Objects.requireNonNull(servers.get(host)).destroyForcibly().onExit().join();
  }

  @AfterEach
  void stopAll() {
    writers.forEach(Repeater::close);
    clients.forEach(RaftClient::close);
    servers.keySet().forEach(this::kill);
  }
}
