package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.tickets.TicketCounter;
import io.balsa.examples.tickets.Tickets;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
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

  // example:read-former
  /** Opens the copy of a former replica as a group with one member, and returns the result of the query. */
  static <T> T read(Path copy, String hostName, StateMachine<Bytes> machine, Supplier<T> query) {
    NodeId self = NodeId.of(hostName);
    var sessions = SessionStateMachine.of(machine, ResultCodec.BYTES); // as the server wraps it
    Optional<EntryId> applied =
        sessions instanceof DurableStateMachine<?> onDisk
            ? Optional.of(onDisk.lastApplied())
            : Optional.empty();
    GroupId group;
    try (var log = FileLogStore.at(copy.resolve("log"));
        var snapshots = FileSnapshotStore.at(copy.resolve("snapshots"))) {
      group = log.groups().firstKey();
      OfflineLog.makeOnlyVoter(log, snapshots, group, self, applied, Membership::data);
    }
    try (RaftHost host =
        RaftHost.builder(self)
            .transport(new MemoryNetwork().transport(self)) // can't reach the real cluster
            .logStore(FileLogStore.at(copy.resolve("log")))
            .snapshotStore(FileSnapshotStore.at(copy.resolve("snapshots")))
            .start()) {
      RaftNode<?> node = host.openGroup(group, sessions, Membership.NONE);
      node.awaitLeader(Duration.ofMinutes(1));
      return node.query(ReadMode.LINEARIZABLE, query).join();
    }
  }

  // example:end

  @AfterEach
  void closeAll() {
    servers.parallelStream().forEach(RaftServer::close);
    servers.clear();
  }

  @Test
  void objectHasTheCommandsThatItsGroupHasLost() throws IOException {
    Path copy =
        outvote(
            ReplicatedObject.hosting(Tickets.class, TicketCounter::new),
            client -> ReplicatedObject.of(client.group("data"), Tickets.class).sync().next());

    // example:read-former-object
    TicketCounter counter = new TicketCounter();
    StateMachine<Bytes> machine =
        ReplicatedObject.hosting(Tickets.class, () -> counter).apply(copy.resolve("state"));
    long lastTicket = read(copy, "n3", machine, counter::save);
    // example:end

    assertThat(lastTicket).isEqualTo(2);
  }

  @Test
  void stateOnDiskHasTheCommandsThatItsGroupHasLost() throws IOException {
    Path copy = outvote(Keys::new, client -> client.group("data").propose(LOST).join());

    try (Keys keys = new Keys(copy.resolve("state"))) {
      Optional<Bytes> row = read(copy, "n3", keys, () -> keys.read(db -> db.get(LOST)));
      assertThat(row).contains(Bytes.ofLong(2));
    }
  }

  /** Makes a call twice, which only n3 then keeps. Returns a copy of the folder in which n3 has set its replica aside. */
  private Path outvote(Function<Path, StateMachine<Bytes>> machines, Consumer<RaftClient> call)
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

    Path copy = dir.resolve("copy");
    Trees.copy(outvotedFolder(dir.resolve("n3")), copy);
    return copy;
  }

  /** Finds the folder as the page describes it: its file {@code about} has the group's name. */
  private static Path outvotedFolder(Path host) throws IOException {
    try (Stream<Path> folders = Files.list(host.resolve("superseded"))) {
      for (Path folder : folders.toList()) {
        if (Files.readAllLines(folder.resolve("about")).stream()
            .anyMatch(line -> line.endsWith(" data"))) {
          return folder;
        }
      }
    }
    throw new AssertionError("n3 has kept no outvoted replica");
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
