package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that this build reads the logs, snapshots and archives of each release's replicated objects. It must also write the same
 * bytes: a host refuses an argument that it would encode differently than its caller, and replicas compare their digests.
 */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
@Tag("slow")
final class KeptObjectsTest {
  private final Application application = new Application(1000);
  private final ObjectHost host = new ObjectHost(application);
  private final Kept kept;
  @TempDir private Path dir;

  KeptObjectsTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked("objects", scratch, KeptObjectsTest::record);
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("objects");
  }

  static List<String> groups() {
    return List.copyOf(ObjectHost.GROUPS.keySet());
  }

  /** Records two rounds: the first is in the snapshots, the second only in the log. */
  private static void record(Kept kept, Path scratch) throws IOException {
    Application application = new Application(0);
    ObjectHost host = new ObjectHost(application);
    Path files = scratch.resolve("server");
    Path archive = scratch.resolve("archive");
    List<Exchange> calls = new ArrayList<>();
    try (RaftServer server = host.start(files, archive, KeptObjectsTest::plain)) {
      server.admin().bootstrap();
      server.admin().awaitReady(Application.PATIENCE);
      for (int round = 1; round <= 2; round++) {
        host.runRound(server, round);
        // This client makes no further call, so its session goes on remembering the result.
        ObjectHost.sellOut(application.connect(application.recording(calls)));
        if (round == 1) {
          application.takeSnapshots();
        }
      }
      application.runtime.advance(Duration.ofSeconds(2));
      kept.zip("server", files);
      kept.zip("archive", archive);
    }
    calls.removeIf(call -> !call.topic().startsWith(Kind.PROPOSE.getNumber() + "/"));
    Exchange.write(kept, "calls", calls);
    for (Map.Entry<String, List<String>> group : commands(scratch.resolve("spied")).entrySet()) {
      kept.write(group.getKey() + "-commands", group.getValue());
      kept.write(group.getKey(), transcript(group.getKey(), group.getValue(), scratch));
    }
  }

  private static Function<Path, StateMachine<Bytes>> plain(String group) {
    return Objects.requireNonNull(ObjectHost.GROUPS.get(group));
  }

  /** Returns the commands into which this build encodes the calls of a round, by their groups. */
  private static Map<String, List<String>> commands(Path dir) {
    Map<String, List<String>> commands = new TreeMap<>();
    groups().forEach(group -> commands.put(group, new ArrayList<>()));
    ObjectHost host = new ObjectHost(new Application(0));
    ObjectHost.Machines spied =
        group ->
            plain(group).andThen(machine -> spy(machine, commands.getOrDefault(group, List.of())));
    try (RaftServer server = host.start(dir.resolve("server"), dir.resolve("archive"), spied)) {
      server.admin().bootstrap();
      server.admin().awaitReady(Application.PATIENCE);
      host.runRound(server, 1);
      ObjectHost.sellOut(server);
    }
    return commands;
  }

  @SuppressWarnings("unchecked") // The proxy has the type of the machine.
  private static StateMachine<Bytes> spy(StateMachine<Bytes> machine, List<String> commands) {
    return Reflection.newProxy(
        StateMachine.class,
        (proxy, method, arguments) -> {
          if (method.getName().equals("validate")) {
            commands.add(Transcript.command((Bytes) arguments[0]));
          }
          return method.invoke(machine, arguments);
        });
  }

  private static List<String> transcript(String group, List<String> commands, Path dir)
      throws IOException {
    return Transcript.of(plain(group).apply(dir), commands);
  }

  @Test
  void callsKeepTheirEncoding() throws IOException {
    for (Map.Entry<String, List<String>> group : commands(dir).entrySet()) {
      kept.assertObserved(group.getKey() + "-commands", group.getValue());
    }
  }

  @ParameterizedTest
  @MethodSource("groups")
  void commandsLeadToTheRecordedResultsEventsSnapshotsAndDigests(String group) throws IOException {
    kept.assertObserved(group, transcript(group, kept.read(group + "-commands"), dir));
  }

  @Test
  void killedServerServesItsObjectsAndRemembersResults() throws IOException {
    try (RaftServer server = start(kept.unzip("server", dir));
        RaftClient client = application.connect(application.network.dialer())) {
      server.admin().awaitReady(Application.PATIENCE);
      host.assertWhole(client);
      application.assertSameResponses(Exchange.read(kept, "calls"));
      host.assertWhole(client);
    }
  }

  @Test
  void encryptedArchiveIsRestored() throws IOException {
    kept.unzip("archive", dir);
    try (RaftServer server = start(dir.resolve("new"))) {
      server.admin().bootstrap();
      server.admin().restoreGroup("balsa.locks", Instant.MAX);
      groups().forEach(group -> server.admin().restoreGroup(group, Instant.MAX));
      server.admin().awaitReady(Application.PATIENCE);
      host.assertWhole(server);
      assertThat(server.unhealthyGroups()).isEmpty();
    }
  }

  private RaftServer start(Path files) {
    return host.start(files, dir.resolve("archive"), KeptObjectsTest::plain);
  }
}
