package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills the receiver of a RocksDB state over TCP. {@code -Dtransfer.megabytes=2048} sets the size of the state. */
@Tag("slow")
final class ResumedSnapshotProcessIT {
  private static final long MEGABYTES = Long.getLong("transfer.megabytes", 16);
  private static final int ROW_BYTES = 16 << 10;
  private static final Duration PATIENCE = Duration.ofSeconds(60 + MEGABYTES / 4);
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");

  private long rows;

  @Test
  void transferThatIsKilledAtNinetyPercentSendsAtMostFifteenMore(@TempDir Path dir)
      throws Exception {
    int portA = FreePorts.take();
    int portB = FreePorts.take();
    Gate gate = new Gate(transport(A, portA, portB));
    try (RandomRows original = new RandomRows(dir.resolve("a"));
        RaftNode<Long> sender = start(A, dir, original, gate)) {
      String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
      List<String> command =
          List.of(
              java,
              "-cp",
              System.getProperty("java.class.path"),
              "-Djava.io.tmpdir=" + dir,
              Receiver.class.getName(),
              dir.toString(),
              "" + portA,
              "" + portB);
      fill(sender);
      Process first =
          Programs.start(
              new ProcessBuilder(command)
                  .redirectErrorStream(true)
                  .redirectOutput(dir.resolve("b.txt").toFile()));
      try {
        writeUntil(
            "90 % of the snapshot",
            sender,
            () ->
                sender.status().snapshotTransfers().stream()
                    .anyMatch(it -> it.writtenBytes() > 0.9 * it.totalBytes()));
      } finally {
        first.destroyForcibly().waitFor();
      }
      try (RandomRows copy = new RandomRows(dir.resolve("b"));
          RaftNode<Long> receiver = start(B, dir, copy, transport(B, portA, portB))) {
        gate.isOpen = true;
        writeUntil("the restore", sender, () -> receiver.status().appliedIndex() > 0);
        Await.until(
            "all writes",
            PATIENCE,
            () -> receiver.status().appliedIndex() == sender.status().lastIndex());
        assertThat(copy.checksum()).isEqualTo(original.checksum());
        double percent = 100.0 * gate.laterBytes.get() / (MEGABYTES << 20);
        System.out.printf("sent %.2f %% of %d MiB after the kill%n", percent, MEGABYTES);
        assertThat(percent).isBetween(9.0, 15.0);
        Await.until(
            "an empty snapshot store",
            PATIENCE,
            () ->
                dir.resolve("b-snapshots").toFile().list((in, name) -> name.contains(".")).length
                    == 0);
      }
    }
  }

  /** Writes the state, compacts the log, and adds the receiver as a learner. */
  private void fill(RaftNode<Long> sender) {
    sender.bootstrap().awaitLeader(PATIENCE);
    while (rows * ROW_BYTES < MEGABYTES << 20) {
      var last = sender.propose(Bytes.ofLong(rows++));
      if (rows % 64 == 0) {
        assertThat(last.join()).isInstanceOf(Outcome.Committed.class);
      }
    }
    sender.takeSnapshot().join();
    Await.until("a compacted log", PATIENCE, () -> sender.status().firstIndex() > 1);
    sender
        .changeMembership(
            new MembershipChange(
                Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), false))
        .join();
  }

  /** Overwrites rows all over the state. */
  private void writeUntil(String what, RaftNode<Long> sender, BooleanSupplier condition) {
    SplittableRandom random = new SplittableRandom(what.length());
    Await.until(
        what,
        PATIENCE,
        () -> {
          sender.propose(Bytes.ofLong(~random.nextLong(rows))).join();
          return condition.getAsBoolean();
        });
  }

  private static Transport transport(NodeId self, int portA, int portB) {
    return NettyTransport.between(
        self,
        Map.of(
            A,
            new InetSocketAddress(FreePorts.HOST, portA),
            B,
            new InetSocketAddress(FreePorts.HOST, portB)));
  }

  private static RaftNode<Long> start(
      NodeId self, Path dir, RandomRows state, Transport transport) {
    int chunkBytes = (int) Math.min(256 << 10, MEGABYTES << 9);
    return RaftNode.builder(self, state)
        .initialVoters(List.of(A))
        .config(
            RaftConfig.builder()
                .electionTimeout(Duration.ofMillis(500))
                .proposalTimeout(PATIENCE)
                .keepEntries(1)
                .snapshotChunkBytes(chunkBytes)
                .build())
        .transport(transport)
        .logStore(FileLogStore.at(dir.resolve(self + "-log")))
        .snapshotStore(FileSnapshotStore.at(dir.resolve(self + "-snapshots")))
        .start();
  }

  /** Runs until it is killed, or until the test's process ends. */
  static final class Receiver {
    public static void main(String[] args) throws IOException {
      Path dir = Path.of(args[0]);
      Transport transport = transport(B, Integer.parseInt(args[1]), Integer.parseInt(args[2]));
      RaftNode<Long> node = start(B, dir, new RandomRows(dir.resolve("b")), transport);
      System.in.readAllBytes();
      node.close();
    }
  }

  /** The command {@code n} fills row n with incompressible bytes, and {@code ~n} makes it small. */
  private static final class RandomRows extends RocksStateMachine<Long> {
    RandomRows(Path directory) {
      super(directory);
    }

    @Override
    protected Long apply(Batch db, Bytes command) {
      long row = command.getLong(0);
      byte[] value = new byte[row < 0 ? 100 : ROW_BYTES];
      new SplittableRandom(row).nextBytes(value);
      db.put(Bytes.ofLong(row < 0 ? ~row : row), Bytes.wrap(value));
      return row;
    }
  }

  /**
   * A transport that drops the last tenth of a snapshot until {@code isOpen} is set. Counts the bytes of the chunks that pass
   * after the first drop.
   */
  private static final class Gate implements Transport {
    private final Transport tcp;
    final AtomicLong laterBytes = new AtomicLong();
    volatile boolean isOpen;
    private volatile boolean wasReached;

    Gate(Transport tcp) {
      this.tcp = tcp;
    }

    @Override
    public void start(Inbound inbound) {
      tcp.start(inbound);
    }

    @Override
    public void send(NodeId to, List<GroupMessage> messages) {
      tcp.send(to, messages.stream().filter(this::passes).toList());
    }

    private boolean passes(GroupMessage message) {
      if (message.message() instanceof InstallSnapshotRequest chunk) {
        if (!isOpen && chunk.offset() > 0.9 * chunk.totalBytes()) {
          wasReached = true;
          return false;
        }
        laterBytes.addAndGet(wasReached ? chunk.chunk().size() : 0);
      }
      return true;
    }

    @Override
    public void close() {
      tcp.close();
    }
  }
}
