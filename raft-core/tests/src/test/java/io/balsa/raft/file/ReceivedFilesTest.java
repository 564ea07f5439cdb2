package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.fileset.FilePacker;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.fileset.FileTable.Part;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The snapshot store unpacks snapshots of files while they arrive. */
final class ReceivedFilesTest {
  private static final Path DIRECTORY = Path.of("/snapshots");
  private static final GroupId GROUP = GroupId.of(3);
  private static final int FILE_BYTES = 1_000;

  private final MemoryDisk disk = new MemoryDisk();
  private final SnapshotStore store = FileSnapshotStore.on(disk, DIRECTORY);

  @Test
  void crashAtEachStepLeavesThePreviousOrTheNewSnapshot() throws IOException {
    record Crash(MemoryDisk disk, int previous, int next) {}
    List<Crash> crashes = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(1);
    for (int[] step : new int[][] {{0, 1}, {1, 2}, {2, 0}}) {
      disk.beforeEachChange(() -> {
        crashes.add(new Crash(disk.killProcess(), step[0], step[1]));
        for (int i = 0; i < 4; i++) {
          crashes.add(new Crash(disk.losePower(random), step[0], step[1]));
        }
      });
      if (step[1] == 0) {
        store.delete(GROUP);
      } else {
        receive(store, step[1]);
      }
      crashes.add(new Crash(disk.losePower(random), step[1], step[1]));
    }

    for (Crash crash : crashes) {
      SnapshotStore after = FileSnapshotStore.on(crash.disk(), DIRECTORY);
      int index = verifiedIndex(after);
      assertThat(index).isIn(crash.previous(), crash.next());
      receive(after, index + 1);
      assertThat(verifiedIndex(FileSnapshotStore.on(crash.disk().losePower(random), DIRECTORY)))
          .isEqualTo(index + 1);
      after.delete(GROUP);
      assertThat(crash.disk().list(DIRECTORY)).containsExactly("LOCK", "store");
    }
  }

  @Test
  void interruptedTransfersTogetherNeedTheRoomOfOne() throws IOException {
    disk.beforeEachChange(() ->
        assertThat(
                disk.files().stream()
                    .mapToLong(file -> disk.stat(file).orElseThrow().sizeBytes())
                    .sum())
            .isLessThan(2 * FILE_BYTES + FILE_BYTES / 2));
    for (int index : List.of(1, 1, 2, 7)) {
      try (SnapshotStore.Writer writer = begin(store, index)) {
        writer.write(content(index).slice(0, 2 * FILE_BYTES));
      }
    }
    receive(store, 8);

    assertThat(verifiedIndex(store)).isEqualTo(8);
  }

  @Test
  void completeFileIsFlushedWhileTheNextArrives() throws IOException {
    Path file = DIRECTORY.resolve("3.files/incoming/1_" + FILE_BYTES);
    try (SnapshotStore.Writer writer = begin(store, 1)) {
      assertThat(writer.nextFlush()).isEmpty();
      writer.write(content(1).slice(0, 2 * FILE_BYTES));
      writer.nextFlush().orElseThrow().run();
      assertThat(writer.nextFlush()).isEmpty();
    }
    disk.force(DIRECTORY.resolve("3.files/incoming"));
    for (int seed = 0; seed < 10; seed++) {
      assertThat(disk.losePower(new SplittableRandom(seed)).read(file)).isEqualTo(disk.read(file));
    }
  }

  @Test
  void damagedOrMissingFileIsReported() throws IOException {
    receive(store, 1);
    Path file = DIRECTORY.resolve("3.files/1/1_" + FILE_BYTES);

    disk.flipBit(file, new SplittableRandom(1));
    assertThatThrownBy(() -> verifiedIndex(store))
        .hasCauseInstanceOf(DataCorruptionException.class);
    disk.remove(file);
    assertThatThrownBy(() -> store.open(GROUP, meta(1)))
        .isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void damagedStreamFailsOnlyItsTransfer() throws IOException {
    byte[] damaged = content(1).toByteArray();
    damaged[FILE_BYTES] ^= 1;

    try (SnapshotStore.Writer writer = begin(store, 1)) {
      assertThatThrownBy(() -> writer.write(Bytes.wrap(damaged)))
          .isInstanceOf(StorageException.Retryable.class);
    }
  }

  @Test
  void damagedListOfFilesFailsOnlyItsTransfer() throws IOException {
    byte[] damaged = content(1).toByteArray();
    damaged[20] ^= 1;

    assertThatThrownBy(
            () -> store.receiveFiles(GROUP, meta(1), Bytes.wrap(damaged), damaged.length))
        .isInstanceOf(StorageException.Retryable.class);
  }

  @Test
  void otherStreamsAreNotUnpacked() throws IOException {
    Bytes files = content(1);

    assertThat(store.receiveFiles(GROUP, meta(1), files, files.size() + 1)).isEmpty();
    assertThat(store.receiveFiles(GROUP, meta(1), files.slice(0, 20), files.size())).isEmpty();
    assertThat(store.receiveFiles(GROUP, meta(1), files.slice(1), files.size())).isEmpty();
  }

  @Test
  void filesAreCopiedToAnotherFileSystem(@TempDir Path target) throws IOException {
    receive(store, 1);

    Snapshot.restoreFiles((DataInputStream) store.open(GROUP, meta(1)), target);

    assertThat(target.resolve("2")).hasSize(FILE_BYTES);
    assertThat(target.resolve("empty")).isEmptyFile();
  }

  private static SnapshotStore.Writer begin(SnapshotStore store, int index) throws IOException {
    return store
        .receiveFiles(GROUP, meta(index), content(index), content(index).size())
        .orElseThrow();
  }

  private static void receive(SnapshotStore store, int index) throws IOException {
    Bytes content = content(index);
    int withinChecksum = content.size() - 6;
    try (SnapshotStore.Writer writer = begin(store, index)) {
      writer.write(content.slice(0, withinChecksum));
      writer.write(content.slice(withinChecksum));
      writer.commit();
    }
    store.deletePartial(GROUP);
  }

  private static int verifiedIndex(SnapshotStore store) throws IOException {
    int index = (int) store.latest(GROUP).orElse(SnapshotMeta.NONE).index();
    if (index > 0) {
      assertThat(Bytes.wrap(store.open(GROUP, meta(index)).readAllBytes()))
          .isEqualTo(content(index));
    }
    return index;
  }

  private static SnapshotMeta meta(int index) {
    return new SnapshotMeta(new EntryId(1, index), SnapshotMeta.NONE.membership());
  }

  /** Consecutive snapshots have a file with the same name and size, but with other content. */
  private static Bytes content(int index) throws IOException {
    byte[] bytes = new byte[FILE_BYTES];
    new Random(index).nextBytes(bytes);
    FileTable table =
        new FileTable(
            List.of(
                new Part("" + index, FILE_BYTES),
                new Part("" + (index + 1), FILE_BYTES),
                new Part("empty", 0)));
    return Bytes.wrap(
        new FilePacker(table, (part, isRevisit) -> new ByteArrayInputStream(bytes))
            .open()
            .readAllBytes());
  }
}
