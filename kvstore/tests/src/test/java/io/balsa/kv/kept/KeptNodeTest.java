package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that this build reads the log and the snapshot that a {@link RaftNode} of each release has written without a server. */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
@Tag("slow")
final class KeptNodeTest {
  private static final NodeId SELF = NodeId.of("a");
  private static final NodeId LEARNER = NodeId.of("learner");
  private static final Membership MEMBERSHIP =
      new Membership(new TreeSet<>(Set.of(SELF)), new TreeSet<>(), new TreeSet<>(Set.of(LEARNER)))
          .withEndpoints(Map.of(LEARNER, "elsewhere"));

  private final Kept kept;

  KeptNodeTest(Kept kept) {
    this.kept = kept;
  }

  private static final class Journal implements StateMachine<String> {
    private String text = "";

    @Override
    public String apply(EntryId id, Bytes command) {
      text += command.toUtf8();
      return text;
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.utf8(text);
    }

    @Override
    public Snapshot capture() {
      String copy = text;
      return out -> out.writeUTF(copy);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      text = in.readUTF();
    }
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked("node", scratch, KeptNodeTest::record);
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("node");
  }

  private static void record(Kept kept, Path scratch) throws IOException {
    for (Application.Log log : Application.Log.values()) {
      Path dir = scratch.resolve(log.name());
      try (RaftNode<String> node = start(dir, log).bootstrap()) {
        node.awaitLeader(Application.PATIENCE);
        append(node, "in the snapshot");
        node.takeSnapshot().join();
        append(node, ", in the log");
      }
      kept.zip(name(log), dir);
    }
  }

  private static String name(Application.Log log) {
    return log.server().replace("server", "node");
  }

  private static RaftNode<String> start(Path dir, Application.Log log) {
    return RaftNode.builder(SELF, new Journal())
        .initialMembership(MEMBERSHIP)
        .config(RaftConfig.builder().keepEntries(0).keepBytes(0).build())
        .transport(new MemoryNetwork().transport(SELF))
        .logStore(log.open(dir.resolve("log")))
        .snapshotStore(FileSnapshotStore.at(dir.resolve("snapshots")))
        .start();
  }

  private static void append(RaftNode<String> node, String text) {
    assertThat(node.propose(Bytes.utf8(text)).join()).isInstanceOf(Outcome.Committed.class);
  }

  @ParameterizedTest
  @EnumSource
  void nodeContinuesWithoutABootstrap(Application.Log log, @TempDir Path dir) throws IOException {
    try (RaftNode<String> node = start(kept.unzip(name(log), dir), log)) {
      node.awaitLeader(Application.PATIENCE);
      append(node, ", new");
      assertThat(node.query(ReadMode.LINEARIZABLE, Bytes.EMPTY).join().toUtf8())
          .isEqualTo("in the snapshot, in the log, new");
      assertThat(node.status().membership().endpoints()).containsEntry(LEARNER, "elsewhere");
    }
  }
}
