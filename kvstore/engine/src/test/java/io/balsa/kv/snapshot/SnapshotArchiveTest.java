package io.balsa.kv.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.state.store.RocksSettings;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damaged snapshots are rejected with the offset of the damage. */
@Tag("slow")
final class SnapshotArchiveTest {
  private static final Pattern BETWEEN =
      Pattern.compile("is damaged between offsets (\\d+) and (\\d+) ");
  private static final Pattern AT = Pattern.compile("at offset (\\d+): ");
  private static final Pattern AFTER = Pattern.compile("is damaged after offset (\\d+), ");

  @TempDir private Path dir;

  @Test
  void savedSnapshotCanBeOpenedAndExtracted() throws IOException {
    Path file = dir.resolve("whole.db");
    byte[] bytes = save(file);
    try (SnapshotArchive archive = SnapshotArchive.open(file, false)) {
      assertThat(archive.savedBy().orElseThrow())
          .isEqualTo(new SnapshotEncoder.Origin(0xcafe_cafe_cafe_cafeL, -2, "0.1.0"));
      assertThat(archive.bytes()).isEqualTo(bytes.length);
      Path database = Files.createDirectory(dir.resolve("db"));
      archive.extractDatabase(Disk.ofSystem(), database);
      assertThat(database.resolve("CURRENT")).content().startsWith("MANIFEST-");
      try (var files = Files.list(database)) {
        assertThat(files.mapToLong(path -> path.toFile().length()).sum())
            .isEqualTo(archive.databaseBytes());
      }
    }
  }

  @Test
  void hashIsIgnoredOnRequest() throws IOException {
    Path file = dir.resolve("damaged.db");
    byte[] damaged = save(file);
    damaged[damaged.length - 1] ^= 1;
    Files.write(file, damaged);
    try (SnapshotArchive archive = SnapshotArchive.open(file, true)) {
      Path database = Files.createDirectory(dir.resolve("db"));
      archive.extractDatabase(Disk.ofSystem(), database);
      assertThat(database.resolve("CURRENT")).exists();
    }
  }

  @Test
  void everyFlippedBitIsLocatedToWithinABlock() throws IOException {
    Path file = dir.resolve("damaged.db");
    byte[] whole = save(dir.resolve("whole.db"));
    Random random = new Random(4711);
    for (int round = 0; round < 400; round++) {
      int at = round < 16 ? round * 37 : random.nextInt(whole.length);
      at = round >= 390 ? whole.length - 1 - 3 * (round - 390) : at;
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      int offset = at;
      assertThatThrownBy(() -> SnapshotArchive.open(file, false))
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining(file.toString())
          .message()
          .satisfies(message -> assertPlace(message, offset));
    }
  }

  /** Damage is located exactly in a header, and to within a block in a file. */
  private static void assertPlace(String message, int offset) {
    Matcher between = BETWEEN.matcher(message);
    Matcher at = AT.matcher(message);
    Matcher after = AFTER.matcher(message);
    if (between.find()) {
      assertThat((long) offset)
          .as(message)
          .isBetween(Long.parseLong(between.group(1)), Long.parseLong(between.group(2)) - 1);
    } else if (at.find()) {
      long header = Long.parseLong(at.group(1));
      assertThat((long) offset).as(message).isBetween(header, header + 1023);
    } else {
      assertThat(after.find()).as("%d: %s", offset, message).isTrue();
      assertThat((long) offset).as(message).isGreaterThanOrEqualTo(Long.parseLong(after.group(1)));
    }
  }

  @Test
  void truncatedOrExtendedSnapshotIsRejected() throws IOException {
    Path file = dir.resolve("cut.db");
    byte[] whole = save(dir.resolve("whole.db"));
    Random random = new Random(815);
    for (int round = 0; round < 200; round++) {
      int length =
          round < 100
              ? random.nextInt(whole.length)
              : 512 * random.nextInt(whole.length / 512) + 32;
      Files.write(file, Arrays.copyOf(whole, length));
      assertThatThrownBy(() -> SnapshotArchive.open(file, false))
          .as("of %d bytes", length)
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining(file.toString())
          .hasMessageContaining("at offset ");
    }
    Files.write(file, Arrays.copyOf(whole, whole.length + 512));
    assertThatThrownBy(() -> SnapshotArchive.open(file, false))
        .isInstanceOf(SnapshotException.class);
  }

  @Test
  void incompleteDownloadIsNotSaved() throws IOException {
    byte[] whole = save(dir.resolve("whole.db"));
    Path file = dir.resolve("download.db");
    Files.writeString(file, "previous snapshot");
    byte[] damaged = whole.clone();
    damaged[5000] ^= 1;
    try (SnapshotDownload download = SnapshotDownload.to(file)) {
      download.write(ByteBuffer.wrap(damaged));
      assertThatThrownBy(download::finish).hasMessageContaining("wasn't saved");
    }
    assertThat(file).hasContent("previous snapshot");
    try (SnapshotDownload download = SnapshotDownload.to(file)) {
      for (int at = 0; at < whole.length; at += 999) {
        download.write(ByteBuffer.wrap(whole, at, Math.min(999, whole.length - at)));
      }
      download.finish();
    }
    assertThat(file).hasBinaryContent(whole);
    try (var files = Files.list(dir)) {
      assertThat(files.filter(path -> path.toString().endsWith(".part"))).isEmpty();
    }
  }

  /** Saves several hundred kilobytes of incompressible data, which takes several blocks. */
  private byte[] save(Path file) throws IOException {
    Random random = new Random(1);
    RocksSettings settings = new RocksSettings(1 << 20, 1 << 20, (byte) 'L', -1);
    try (RocksStore store = RocksStore.open(dir.resolve("store"), settings)) {
      for (int i = 0; i < 20; i++) {
        StoreWrites writes = new StoreWrites();
        byte[] value = new byte[10_000];
        random.nextBytes(value);
        writes.put(new byte[] {(byte) i}, value);
        store.write(writes);
      }
      store.flush();
      SnapshotEncoder.Origin origin =
          new SnapshotEncoder.Origin(0xcafe_cafe_cafe_cafeL, -2, "0.1.0");
      try (SnapshotEncoder snapshot = new SnapshotEncoder(origin, store.backup());
          InputStream in = snapshot.open()) {
        byte[] archive = in.readAllBytes();
        assertThat(archive).hasSize((int) snapshot.bytes());
        byte[] hash = SnapshotArchive.newSha256().digest(archive);
        byte[] saved = Arrays.copyOf(archive, archive.length + hash.length);
        System.arraycopy(hash, 0, saved, archive.length, hash.length);
        Files.write(file, saved);
        return saved;
      }
    }
  }
}
