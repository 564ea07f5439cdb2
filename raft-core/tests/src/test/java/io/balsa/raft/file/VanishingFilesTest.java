package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other programs change the real files of a node that runs in virtual time. */
final class VanishingFilesTest {
  private static final NodeId SELF = NodeId.of("a");
  private static final Duration CHECK = Duration.ofSeconds(6);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private @TempDir Path dir;
  private Path segment;
  private RaftHost host;
  private RaftNode<Integer> node;

  static final class Stateless implements StateMachine<Integer> {
    @Override
    public Integer apply(EntryId id, Bytes command) {
      return 0;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  @BeforeEach
  void writeTwoSegments() {
    host =
        RaftHost.builder(SELF)
            .runtime(runtime)
            .transport(new MemoryNetwork(runtime).transport(SELF))
            .logStore(FileLogStore.on(Disk.ofSystemWithoutFlush(), dir, 16_384))
            .snapshotStore(new MemorySnapshotStore())
            .start();
    node = host.openGroup(GroupId.DEFAULT, new Stateless(), List.of(SELF)).bootstrap();
    node.awaitLeader(CHECK);
    assertThat(commits(10_000)).isTrue();
    assertThat(commits(10_000)).isTrue();
    segment = Segment.pathOf(dir, 2);
  }

  @AfterEach
  void close() {
    host.close();
  }

  /** Some file systems give a file another number when it is opened again. */
  @Test
  void renumberedSegmentIsNotTakenForReplaced() {
    AtomicBoolean isOpen = new AtomicBoolean();
    InvocationHandler renumbers =
        (proxy, method, arguments) -> {
          isOpen.compareAndSet(false, method.getName().equals("open"));
          return method.getName().equals("stat")
              ? Optional.of(new Disk.Stat(isOpen.get(), 0))
              : method.invoke(Disk.ofSystem(), arguments);
        };
    Disk disk =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, renumbers);
    Segment opened = Segment.open(disk, segment, 0, 2);

    assertThatCode(opened::checkInPlace).doesNotThrowAnyException();
    opened.release();
  }

  @Test
  void noFileLooksLikeATextLog() {
    assertThat(dir).isDirectoryNotContaining("glob:**.log*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "replaced", "truncated"})
  void writeToALostSegmentIsNotAcknowledged(String how) throws IOException {
    switch (how) {
      case "deleted" -> Files.delete(segment);
      case "truncated" -> Files.write(segment, new byte[0]);
      default ->
          Files.move(
              Files.copy(segment, dir.resolve("copy")), segment, StandardCopyOption.ATOMIC_MOVE);
    }

    assertThat(commits(1)).isFalse();
    assertStops(segment + " was " + how);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0000000000000001.wal", "store", "identity"})
  void idleNodeNoticesAMissingFile(String name) throws IOException {
    Files.delete(dir.resolve(name));

    assertStops(name + " was deleted");
  }

  @Test
  void olderCopyThatIsWrittenOverTheSegmentIsNoticed() throws IOException {
    byte[] backup = Files.readAllBytes(segment);
    assertThat(commits(1)).isTrue();
    runtime.advance(CHECK);
    Files.write(segment, backup);

    assertStops("was overwritten");
  }

  @Test
  void lossOfFilesWithoutDataStopsNothing() throws IOException {
    Files.delete(dir.resolve("lock"));
    Files.delete(dir.resolve("tail"));
    while (!Files.deleteIfExists(dir.resolve("spare.tmp"))) {
      Thread.yield(); // A real thread creates the file.
    }
    runtime.advance(CHECK);

    assertThat(commits(10_000)).isTrue();
  }

  private boolean commits(int bytes) {
    return runtime.join(
        node.propose(Bytes.wrap(new byte[bytes]))
            .handle((outcome, failure) -> outcome instanceof Outcome.Committed));
  }

  private void assertStops(String reason) {
    assertThat(runtime.runUntil(node.stopped()::isDone, CHECK)).isTrue();
    assertThat(
            node.stopped()
                .handle((done, e) -> DataCorruptionException.findIn(e))
                .join()
                .orElseThrow())
        .hasMessageContaining(reason);
  }
}
