package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.tickets.TicketCounter;
import io.balsa.examples.tickets.Tickets;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.FormerReplica;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The steps of {@code docs/library/former-replica.md}, after older copies of two disks have outvoted the third host. */
@Timeout(120)
@Tag("slow")
class FormerReplicaTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String SEEDS = "n1=n1,n2=n2,n3=n3";
  private static final Bytes LOST = Bytes.utf8("lost");

  private final MemoryNetwork network = new MemoryNetwork();
  private final List<RaftServer> servers = new ArrayList<>();

  @TempDir private Path dir;

  /** Stores each command as a key, with the number of its repetitions. */
  private static final class Keys extends RocksStateMachine<Bytes> {
    Keys(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes key) {
      db.put(key, Bytes.ofLong(db.get(key).map(count -> count.getLong(0)).orElse(0L) + 1));
      return key;
    }
  }

  @AfterEach
  void closeAll() {
    servers.parallelStream().forEach(RaftServer::close);
    servers.clear();
  }

  @Test
  void objectHasTheCommandsThatItsGroupHasLost() throws IOException {
    String name =
        outvote(
            ReplicatedObject.hosting(Tickets.class, TicketCounter::new),
            client -> ReplicatedObject.of(client.group("data"), Tickets.class).sync().next());
    Path directory = dir.resolve("n3");

    // example:read-former-object
    TicketCounter counter = new TicketCounter();
    FormerReplica.open(directory, name, ReplicatedObject.hosting(Tickets.class, () -> counter))
        .close();
    long lastTicket = counter.save();
    // example:end

    assertThat(lastTicket).isEqualTo(2);
    RaftAdmin admin = servers.getLast().admin();
    assertThat(admin.status().toString()).containsPattern(name + " +n3 +data +outvoted .* you");
    admin.deleteFormerData("n3", name);
    assertThat(FormerReplica.list(directory)).noneMatch(data -> data.name().equals(name));
    assertThat(admin.status().toString()).doesNotContain(name);
  }

  @Test
  void mapAnswersQueriesAndNoCommands() throws IOException {
    var machines = ReplicatedMap.hosting(String.class, Long.class);
    String name =
        outvote(
            machines,
            client ->
                ReplicatedMap.of(client.group("data"), String.class, Long.class)
                    .put("a", 7L)
                    .join());

    try (var former = FormerReplica.open(dir.resolve("n3"), name, machines)) {
      var map = ReplicatedMap.of(former.group(), String.class, Long.class);
      assertThat(map.all().join()).isEqualTo(Map.of("a", 7L));
      assertThatThrownBy(() -> former.group().propose(LOST, Duration.ofSeconds(1)).join())
          .hasCauseInstanceOf(SessionException.class);
    }
  }

  @Test
  void stateOnDiskHasTheCommandsThatItsGroupHasLost() throws IOException {
    String name = outvote(Keys::new, client -> client.group("data").propose(LOST).join());
    Path directory = dir.resolve("n3");
    List<FormerData> before = FormerReplica.list(directory);

    try (FormerReplica<Keys> former = FormerReplica.open(directory, name, Keys::new)) {
      Optional<Bytes> row = former.machine().read(db -> db.get(LOST));
      assertThat(row).contains(Bytes.ofLong(2));
    }

    assertThat(FormerReplica.list(directory)).as("reading changes nothing").isEqualTo(before);
  }

  /** The replica has stored a snapshot from the majority just before it stopped. */
  @Test
  void snapshotOfTheMajorityIsNotTakenForTheFormerState() throws IOException {
    var machines = ReplicatedObject.hosting(Tickets.class, TicketCounter::new);
    Consumer<RaftClient> next =
        client -> ReplicatedObject.of(client.group("data"), Tickets.class).sync().next();
    String name = outvote(machines, next);
    try (RaftClient client = RaftClient.builder(SEEDS).network(network).connect()) {
      IntStream.range(0, 10).forEach(_ -> next.accept(client));
    }
    servers.getLast().admin().snapshot("data");
    closeAll();
    Path snapshots = dir.resolve("n3/superseded/" + name + "/snapshots");
    Trees.delete(snapshots);
    Trees.copy(dir.resolve("n3/snapshots"), snapshots);

    TicketCounter counter = new TicketCounter();
    FormerReplica.open(
            dir.resolve("n3"), name, ReplicatedObject.hosting(Tickets.class, () -> counter))
        .close();

    assertThat(counter.save()).isEqualTo(2);
  }

  @Test
  void copyOfAllGroupsOpensWithItsLogOrElseWithItsSnapshot() throws IOException {
    var machines = ReplicatedObject.hosting(Tickets.class, TicketCounter::new);
    RaftServer n3 = start(machines, "n1", "n2", "n3");
    n3.admin().bootstrap();
    n3.admin().awaitReady(PATIENCE);
    Tickets tickets = ReplicatedObject.of(n3.group("data"), Tickets.class).sync();
    tickets.next();
    n3.admin().snapshot("data");
    servers.remove(1).close(); // A commit now needs n3.
    tickets.next();
    closeAll();
    Files.delete(dir.resolve("n3/cluster"));
    Files.writeString(dir.resolve("n3/log/identity"), "damaged");

    List<FormerData> kept = start(machines, "n1", "n2", "n3").formerData();

    assertThat(kept).extracting(FormerData::reason).containsExactly(Reason.DAMAGED_LOG_UNPROVEN);
    String name = kept.getFirst().name();
    assertThatThrownBy(() -> FormerReplica.open(dir.resolve("n3"), name, machines))
        .hasMessageContainingAll("name one of the groups", "data");
    assertOpensWith(name, 2, false);
    Files.delete(dir.resolve("n3/superseded/" + name + "/log/0000000000000001.wal"));
    assertOpensWith(name, 1, true); // The replica may have taken a later snapshot by itself.
  }

  private void assertOpensWith(String name, long ticketsMin, boolean lacksLog) {
    TicketCounter counter = new TicketCounter();
    var machines = ReplicatedObject.hosting(Tickets.class, () -> counter);
    try (var former =
        FormerReplica.open(dir.resolve("n3"), name, "data", machines, FileLogStore::at)) {
      assertThat(former.lacksLog()).isEqualTo(lacksLog);
      assertThat(counter.save()).isBetween(ticketsMin, 2L);
    }
  }

  /** Makes a call twice, which only n3 then keeps. Returns the name of the copy that n3 has made of its replica. */
  private String outvote(Function<Path, StateMachine<Bytes>> machines, Consumer<RaftClient> call)
      throws IOException {
    start(machines, "n1", "n2", "n3").admin().bootstrap();
    servers.get(0).admin().awaitReady(PATIENCE);
    closeAll();
    Trees.copy(dir.resolve("n1"), dir.resolve("n1-image"));
    Trees.copy(dir.resolve("n2"), dir.resolve("n2-image"));

    // The snapshot makes n3 remember that the first call was committed, so that it can't merely
    // truncate its log. The second call is only in its log, because a commit without n2 needs n3.
    RaftAdmin admin = start(machines, "n1", "n2", "n3").admin();
    admin.awaitReady(PATIENCE);
    try (RaftClient client = RaftClient.builder(SEEDS).network(network).connect()) {
      call.accept(client);
      admin.snapshot("data");
      servers.remove(1).close();
      call.accept(client);
    }
    closeAll();

    start(machines, "n1-image", "n2-image");
    Await.until("the images serve", PATIENCE, () -> servers.get(0).whyNotReady().isEmpty());
    start(machines, "n3").admin().awaitReady(PATIENCE);

    return servers.getLast().formerData().stream()
        .filter(
            data -> data.group().equals(Optional.of("data")) && data.reason() == Reason.OUTVOTED)
        .findAny()
        .orElseThrow()
        .name();
  }

  /** Starts a host on each directory, whose name begins with the host's. Returns the last one. */
  private RaftServer start(Function<Path, StateMachine<Bytes>> machines, String... directories) {
    for (String directory : directories) {
      servers.add(
          RaftServer.builder(directory.substring(0, 2), dir.resolve(directory), SEEDS)
              .network(network)
              .group("data", machines)
              .start());
    }
    return servers.get(servers.size() - 1);
  }
}
