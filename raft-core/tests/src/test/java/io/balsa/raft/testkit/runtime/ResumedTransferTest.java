package io.balsa.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transfers of five files in virtual time. At the rate limit, one second is one percent of the snapshot. */
@Timeout(60)
@Tag("slow")
final class ResumedTransferTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final GroupId GROUP = GroupId.of(0);
  private static final int PERCENT = 5_000;
  private static final Duration OUTAGE = Duration.ofMinutes(2);
  private static final Disk DISK = Disk.ofSystemWithoutFlush();

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Random random = new Random(1);
  private final Machine original = new Machine();
  private final Machine copy = new Machine();
  private @TempDir Path dir;
  private RaftHost senderHost;
  private RaftHost receiverHost;
  private RaftNode<Integer> sender;
  private RaftNode<Integer> receiver;

  /** Has files that the test changes directly, as a database does when it compacts. */
  private final class Machine implements DurableStateMachine<Integer> {
    final Map<String, Bytes> files = new TreeMap<>();
    EntryId last = EntryId.ZERO;
    Path restored = Path.of("");
    Consumer<Path> verifier = file -> {};

    @Override
    public Integer apply(EntryId id, Bytes command) {
      last = id;
      return 0;
    }

    @Override
    public EntryId lastApplied() {
      return last;
    }

    @Override
    public EntryId flush() {
      return last;
    }

    @Override
    public Snapshot capture() {
      try {
        Path capture = Files.createTempDirectory(dir, "capture");
        for (var file : files.entrySet()) {
          Files.write(capture.resolve(file.getKey()), file.getValue().toByteArray());
        }
        return Snapshot.ofFiles(capture, verifier);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      restored = Files.createTempDirectory(dir, "restored");
      Snapshot.restoreFiles(snapshot, restored);
      files.clear();
      for (String name : DISK.list(restored)) {
        files.put(name, Bytes.wrap(DISK.read(restored.resolve(name))));
      }
      last = meta.last();
    }
  }

  @BeforeEach
  void transferNinetyPercent() {
    rewrite("1", "2", "3", "4", "5");
    senderHost = host(A);
    receiverHost = host(B);
    sender = senderHost.openGroup(GROUP, original, List.of(A)).bootstrap();
    sender.awaitLeader(OUTAGE);
    compactLog();
    openReceiver();
    runtime.join(
        sender.changeMembership(
            new MembershipChange(
                Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), false)));
    awaitWritten(90);
  }

  @AfterEach
  void closeHosts() throws IOException {
    senderHost.close();
    receiverHost.close();
    assertThat(DISK.list(dir)).noneMatch(name -> name.startsWith("capture"));
  }

  @Test
  void resumesWithTheSameCaptureAfterALostConnection() throws IOException {
    Map<String, Bytes> captured = Map.copyOf(original.files);
    disconnect();
    rewrite("1", "2", "3", "4", "5");
    network.heal();
    assertThat(secondsUntilRestored(captured)).isBetween(9L, 15L);
  }

  @Test
  void resumesWithANewerSnapshotAfterARestart() throws IOException {
    receiver.close();
    runtime.advance(OUTAGE);
    original.files.remove("2");
    compactLog();
    openReceiver();
    assertThat(secondsUntilRestored(original.files)).isBetween(9L, 17L);
  }

  @Test
  void secondInterruptionKeepsTheLongerPart() throws IOException {
    disconnect();
    network.heal();
    awaitWritten(30);
    for (RaftNode<?> node : List.of(sender, receiver)) {
      Snapshot.Transfer status = node.status().snapshotTransfers().get(0);
      assertThat(List.of(status.from(), status.to())).containsExactly(A, B);
      assertThat(status.totalBytes() / PERCENT).isEqualTo(100);
      assertThat(status.reusedBytes() / PERCENT).isBetween(28L, 31L);
    }
    disconnect();
    network.heal();
    assertThat(secondsUntilRestored(original.files)).isBetween(9L, 15L);
  }

  @Test
  void skipsFilesByContentAndNotByNameOrSize() throws IOException {
    secondsUntilRestored(original.files);
    disconnect();
    original.files.put("9", original.files.get("1"));
    rewrite("1");
    compactLog();
    network.heal();
    assertThat(secondsUntilRestored(original.files)).isBetween(20L, 30L);
  }

  @Test
  void repeatedContentDoesNotRepeatTheReadingOfAFile() throws IOException {
    secondsUntilRestored(original.files);
    disconnect();
    byte[] sparse = new byte[20 * PERCENT];
    random.nextBytes(sparse);
    for (int at = 0; at < sparse.length; at += 4 * PERCENT) {
      Arrays.fill(sparse, at, at + 2 * PERCENT, (byte) 0);
    }
    original.files.put("3", Bytes.wrap(sparse));
    copy.files.put("3", Bytes.wrap(sparse));
    original.files.remove("5");
    List<Path> verified = new ArrayList<>();
    copy.verifier = verified::add;
    compactLog();
    network.heal();
    assertThat(secondsUntilRestored(original.files)).isLessThan(10);
    assertThat(verified).hasSize(5);
  }

  @Test
  void damagedStateOfTheSenderStopsOnlyItsGroup() throws IOException {
    RaftNode<Integer> other = senderHost.openGroup(GroupId.of(1), new Machine(), List.of(A));
    secondsUntilRestored(original.files);
    disconnect();
    original.verifier =
        file -> {
          throw new DataCorruptionException(file + " is damaged");
        };
    compactLog();
    network.heal();
    runtime.advance(Duration.ofSeconds(10));
    assertThat(sender.stopped()).isCompletedExceptionally();
    assertThat(other.stopped()).isNotDone();
  }

  @Test
  void fileThatChangesAfterItWasIndexedIsNotUsed() throws IOException {
    secondsUntilRestored(original.files);
    disconnect();
    original.files.remove("1");
    original.files.put("6", original.files.remove("5"));
    compactLog();
    network.heal();
    awaitWritten(10);
    for (String name : DISK.list(dir)) {
      if (name.startsWith("capture") && DISK.exists(dir.resolve(name).resolve("5"))) {
        damage(dir.resolve(name).resolve("5"), 10);
      }
    }
    assertThat(secondsUntilRestored(original.files)).isGreaterThan(75);
  }

  @Test
  void damagedPartIsUsedAroundTheDamage() throws IOException {
    disconnect();
    damage(dir.resolve("b/0.files/incoming/3_" + 20 * PERCENT), 15);
    network.heal();

    assertThat(secondsUntilRestored(original.files)).isBetween(9L, 17L);
  }

  @Test
  void stateAdoptsTheVeryFileThatTheFirstAttemptWrote() throws IOException {
    Path received =
        Files.createLink(dir.resolve("link"), dir.resolve("b/0.files/incoming/1_" + 20 * PERCENT));
    disconnect();
    network.heal();
    secondsUntilRestored(original.files);

    assertThat(Files.isSameFile(received, copy.restored.resolve("1"))).isTrue();
  }

  @Test
  void packedPartIsUsedUpToTheDamage() throws IOException {
    secondsUntilRestored(original.files);
    disconnect();
    for (int i = 0; i < 10; i++) { // The list of files no longer fits into the first chunk.
      original.files.put("x".repeat(200) + i, Bytes.EMPTY);
    }
    rewrite("1", "2", "3", "4", "5");
    compactLog();
    network.heal();
    awaitWritten(90);
    disconnect();
    damage(dir.resolve("b/0.incoming"), 55);
    network.heal();

    assertThat(secondsUntilRestored(original.files)).isBetween(45L, 55L);
  }

  @Test
  void abandonedTransferLeavesNothing() throws IOException {
    network.isolate(B);
    runtime.advance(Duration.ofMinutes(7));
    assertNothingRemains();
  }

  @Test
  void transferThatIsAbandonedAtARestartLeavesNothing() throws IOException {
    network.isolate(B);
    receiver.close();
    openReceiver();
    runtime.advance(Duration.ofMinutes(6));
    assertNothingRemains();
  }

  @Test
  void deletedGroupLeavesNothing() throws IOException {
    receiverHost.deleteGroup(GROUP);
    runtime.advance(OUTAGE);
    senderHost.deleteGroup(GROUP);
    assertNothingRemains();
  }

  private long secondsUntilRestored(Map<String, Bytes> expected) throws IOException {
    long start = runtime.nanoTime();
    assertThat(runtime.runUntil(() -> copy.files.equals(expected), OUTAGE)).isTrue();
    long seconds = Duration.ofNanos(runtime.nanoTime() - start).toSeconds();
    runtime.advance(Duration.ofSeconds(1));
    assertNothingRemains();
    return seconds;
  }

  private void assertNothingRemains() throws IOException {
    assertThat(DISK.list(dir.resolve("b"))).containsExactly("LOCK", "store");
    assertThat(DISK.list(dir)).noneMatch(name -> name.startsWith("capture"));
    assertThat(sender.status().snapshotTransfers()).isEmpty();
    assertThat(receiver.status().snapshotTransfers()).isEmpty();
  }

  private void awaitWritten(long percent) {
    assertThat(
            runtime.runUntil(
                () ->
                    receiver.status().snapshotTransfers().stream()
                        .anyMatch(it -> it.writtenBytes() >= percent * PERCENT),
                OUTAGE))
        .isTrue();
  }

  private static void damage(Path path, long atPercent) throws IOException {
    try (Disk.File file = DISK.open(path, Disk.Access.WRITE)) {
      file.writeFully(ByteBuffer.allocate(8), atPercent * PERCENT);
    }
  }

  private void disconnect() {
    network.isolate(B);
    runtime.advance(OUTAGE);
  }

  private void rewrite(String... names) {
    for (String name : names) {
      byte[] content = new byte[20 * PERCENT];
      random.nextBytes(content);
      original.files.put(name, Bytes.wrap(content));
    }
  }

  private void compactLog() {
    for (int i = 0; i < 5; i++) {
      runtime.join(sender.propose(Bytes.ofLong(i)));
    }
    runtime.join(sender.takeSnapshot());
    runtime.runDueTasks();
  }

  private void openReceiver() {
    receiver = receiverHost.openGroup(GROUP, copy, List.of(A));
  }

  private RaftHost host(NodeId id) {
    return RaftHost.builder(id)
        .runtime(runtime)
        .config(
            RaftConfig.builder()
                .keepEntries(1)
                .snapshotChunkBytes(2_000)
                .snapshotBytesPerSecond(PERCENT)
                .build())
        .transport(network.transport(id))
        .logStore(new MemoryLogStore())
        .snapshotStore(FileSnapshotStore.on(DISK, dir.resolve(id.value())))
        .start();
  }
}
