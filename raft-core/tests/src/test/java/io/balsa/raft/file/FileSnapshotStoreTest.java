package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.testkit.contract.SnapshotStoreContract;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FileSnapshotStoreTest extends SnapshotStoreContract {
  private static final SnapshotMeta META = meta(2, 20);

  @TempDir private Path temporary;

  @Override
  protected SnapshotStore create() {
    return FileSnapshotStore.at(directory());
  }

  /** Restores the files that were on disk when the store crashed. */
  @Override
  protected SnapshotStore reopen(SnapshotStore crashed) throws IOException {
    Path saved = temporary.resolve("saved");
    copyFiles(directory(), saved);
    crashed.close();
    copyFiles(saved, directory());
    return FileSnapshotStore.at(directory());
  }

  /** A transfer jumps back and forth for each repeated chunk, so reading the skipped bytes would take quadratic time. */
  @Test
  void partialSnapshotSkipsWithoutReading(@TempDir Path partials) throws IOException {
    byte[] content = new byte[400_000];
    new Random(1).nextBytes(content);
    try (FileSnapshotStore receiver = FileSnapshotStore.at(partials)) {
      try (var writer = receiver.receive(GroupId.DEFAULT, SnapshotMeta.NONE)) {
        writer.write(Bytes.wrap(content));
      }
      byte[] damaged = Files.readAllBytes(partials.resolve("0.incoming"));
      damaged[150_000]++;
      Files.write(partials.resolve("0.incoming"), damaged);
      try (InputStream in = receiver.openPartial(GroupId.DEFAULT).orElseThrow()) {
        in.skipNBytes(10);
        in.skipNBytes(300_000);
        assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, 300_010, 400_000));
      }
    }
  }

  /** A temporary file that a crash has left must not cause errors (trap D7 in docs/internals/traps.md). */
  @Test
  void openRemovesTemporaryFilesOfCrash() throws Exception {
    store.create(GROUP, META);
    assertThat(fileNames()).containsExactly("3.snapshot.tmp", "LOCK", "store");
    store = reopen(store);
    assertThat(fileNames()).containsExactly("LOCK", "store");
  }

  @Test
  void newSnapshotReplacesFileOfOldOne() throws Exception {
    save(meta(1, 10), content(1, 10));
    save(meta(1, 20), content(2, 10));
    assertThat(fileNames()).containsExactly("3.snapshot", "LOCK", "store");
  }

  /** Two processes must not use the same directory (trap D9 in docs/internals/traps.md). */
  @Test
  void secondStoreInSameDirectoryIsRejected() {
    assertThatThrownBy(() -> FileSnapshotStore.at(directory()))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(directory().toString())
        .hasMessageContaining("in use");
  }

  @Test
  void bitFlipIsDetectedBeforeCorruptDataIsReturned() throws Exception {
    byte[] content = content(5, 40);
    save(META, content);
    byte[] good = Files.readAllBytes(file());
    for (int at = 0; at < good.length; at++) {
      byte[] bad = good.clone();
      bad[at] ^= (byte) (1 << (at % 8));
      Files.write(file(), bad);
      assertCorruptionIsDetected("byte " + at, content);
    }
  }

  @Test
  void truncatedFileIsRejected() throws Exception {
    save(META, content(5, 40));
    byte[] good = Files.readAllBytes(file());
    for (int size = 0; size < good.length; size++) {
      Files.write(file(), Arrays.copyOf(good, size));
      assertThatThrownBy(() -> store.latest(GROUP))
          .as("truncated to %d of %d bytes", size, good.length)
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("3.snapshot");
    }
    Files.write(file(), Arrays.copyOf(good, good.length + 1));
    assertThatThrownBy(() -> store.latest(GROUP)).isInstanceOf(StorageException.class);
  }

  @Test
  void swappedChunksAreDetected() throws Exception {
    int chunk = SnapshotLayout.CHUNK_BYTES_MAX + SnapshotLayout.CHUNK_OVERHEAD_BYTES;
    save(META, content(5, 2 * SnapshotLayout.CHUNK_BYTES_MAX));
    byte[] good = Files.readAllBytes(file());
    int first = good.length - SnapshotLayout.TRAILER_BYTES - 2 * chunk;
    byte[] bad = good.clone();
    System.arraycopy(good, first, bad, first + chunk, chunk);
    System.arraycopy(good, first + chunk, bad, first, chunk);
    Files.write(file(), bad);
    assertThatThrownBy(() -> load(META))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(file().toString())
        .hasMessageContaining("offset " + first);
  }

  @Test
  void newerFormatIsRejectedWithItsVersion() throws Exception {
    save(META, content(5, 40));
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file()));
    bytes.putInt(8, SnapshotLayout.VERSION + 1);
    int crcOffset = SnapshotLayout.encodeHeader(0, GROUP, META, false).length - Integer.BYTES;
    CRC32C crc = new CRC32C();
    crc.update(bytes.array(), 0, crcOffset);
    Files.write(file(), bytes.putInt(crcOffset, (int) crc.getValue()).array());

    assertThatThrownBy(() -> store.latest(GROUP))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("format 4, written by a newer")
        .satisfies(failure -> assertThat(UnsupportedFormatException.findIn(failure)).isPresent())
        .satisfies(failure -> assertThat(DataCorruptionException.findIn(failure)).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void flippedBitInTheFormatIsDamage(int furtherLostBytes) throws Exception {
    save(META, content(5, 40));
    try (RandomAccessFile out = new RandomAccessFile(file().toFile(), "rw")) {
      out.seek(8);
      out.writeInt(SnapshotLayout.VERSION ^ 1024);
      out.write(new byte[furtherLostBytes]);
    }
    assertThatThrownBy(() -> store.latest(GROUP))
        .satisfies(failure -> assertThat(DataCorruptionException.findIn(failure)).isPresent());
  }

  /** A valid snapshot of another store may belong to another cluster, even if it ends at the same entry. */
  @Test
  void snapshotOfAnotherStoreIsRejected() throws Exception {
    save(META, content(5, 40));
    Path other = temporary.resolve("other");
    try (SnapshotStore neighbour = FileSnapshotStore.at(other);
        SnapshotStore.Writer writer = neighbour.create(GROUP, META)) {
      writer.commit();
    }
    Files.copy(other.resolve("3.snapshot"), file(), StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(() -> store.latest(GROUP))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("belongs to another snapshot store");
  }

  @Test
  void snapshotWithFileNameOfAnotherGroupIsRejected() throws Exception {
    save(META, content(5, 40));
    Files.move(file(), directory().resolve("4.snapshot"));
    assertThatThrownBy(() -> store.latest(GroupId.of(4)))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("of g3, not g4");
  }

  /** The store must reject the header or fail while reading, and may return only correct bytes before that. */
  private void assertCorruptionIsDetected(String what, byte[] content) throws IOException {
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    boolean found = false;
    try (InputStream in = store.open(GROUP, META)) {
      in.transferTo(read);
    } catch (IOException | StorageException e) {
      found = true;
      assertThat(e).as(what).hasMessageContaining("3.snapshot");
    }
    assertThat(found).as("corruption at %s is detected", what).isTrue();
    byte[] bytes = read.toByteArray();
    assertThat(bytes).as(what).isEqualTo(Arrays.copyOf(content, bytes.length));
  }

  private Path directory() {
    return temporary.resolve("snapshots");
  }

  private Path file() {
    return directory().resolve("3.snapshot");
  }

  private List<String> fileNames() throws IOException {
    try (Stream<Path> files = Files.list(directory())) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private static void copyFiles(Path source, Path target) throws IOException {
    Files.createDirectories(target);
    try (Stream<Path> files = Files.list(source)) {
      for (Path file : files.toList()) {
        Files.write(target.resolve(file.getFileName()), Files.readAllBytes(file));
      }
    }
  }
}
