package io.balsa.raft.storage.rocksdb.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the log store when RocksDB can't write its files. RocksDB's Java API has no hook for file access, so the tests create the
 * next files in advance as links to {@code /dev/full}, where every write fails with ENOSPC.
 */
@Tag("slow")
final class FullDiskTest {
  private static final GroupId GROUP = GroupId.DEFAULT;
  private static final Path FULL = Path.of("/dev/full");

  @TempDir private Path directory;
  private long acknowledged;

  @ParameterizedTest
  @ValueSource(strings = {".log", ".sst"})
  void fullDiskStopsStoreWithoutDataLoss(String suffix) throws IOException {
    assumeTrue(Files.isWritable(FULL), "needs Linux's /dev/full");
    RocksLogStore full = RocksLogStore.at(directory, 64 << 10);
    full.open(GROUP);
    append(full, 10);
    fillDisk(suffix);
    assertThatThrownBy(() -> append(full, 10_000))
        .isInstanceOf(StorageException.class)
        .isNotInstanceOf(DataCorruptionException.class) // for which a member would give up its data
        .hasMessageContaining("No space left on device");
    freeDisk();
    assertThatThrownBy(() -> append(full, 1)).hasMessageContaining("can't be used");
    closeUnsound(full);
    try (RocksLogStore store = RocksLogStore.at(directory, 64 << 10)) {
      assertThat(store.open(GROUP).lastIndex()).isBetween(acknowledged, acknowledged + 1);
      assertThat(store.read(GROUP, 1, acknowledged + 1, Long.MAX_VALUE))
          .hasSize((int) acknowledged);
      append(store, 10);
    }
  }

  private void append(RocksLogStore store, int count) {
    for (int i = 0; i < count; i++) {
      Entry entry = Entry.command(new EntryId(1, acknowledged + 1), Bytes.wrap(new byte[1000]));
      store.persist(
          List.of(
              new PersistBatch(
                  GROUP, entry.index(), Optional.empty(), Optional.empty(), List.of(entry))));
      acknowledged++;
    }
  }

  private static void closeUnsound(RocksLogStore store) {
    try {
      store.close();
    } catch (StorageException e) {
      assertThat(e).hasMessageContaining("didn't close cleanly");
    }
  }

  /** Prepares links for the next file numbers, which all kinds of files share. */
  private void fillDisk(String suffix) throws IOException {
    for (int number = 1; number < 100; number++) {
      Path next = directory.resolve(String.format("%06d%s", number, suffix));
      if (Files.notExists(next)) {
        Files.createSymbolicLink(next, FULL);
      }
    }
  }

  private void freeDisk() throws IOException {
    for (Path file : Directories.files(directory)) {
      if (Files.isSymbolicLink(file)) {
        Files.delete(file);
      }
    }
  }
}
