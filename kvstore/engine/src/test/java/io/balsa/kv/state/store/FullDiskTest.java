package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Simulates a full disk: the next files of the database are symbolic links to {@code /dev/full}, where every write fails. */
@Timeout(60)
final class FullDiskTest {
  private static final Path FULL = Path.of("/dev/full");
  private static final RocksSettings SETTINGS = new RocksSettings(1 << 16, 1 << 20, (byte) 'L', -1);

  @TempDir Path dir;

  @Test
  void storeContinuesOnceDiskHasRoomAgain() throws IOException {
    assumeTrue(Files.isWritable(FULL), "needs Linux's /dev/full");
    try (RocksStore store = RocksStore.open(dir, SETTINGS)) {
      put(store, "a");
      store.flush();
      List<Path> links = fillDisk();
      put(store, "b");
      assertFull(store::flush);
      assertThat(contains(store, "a")).isTrue();
      assertThat(contains(store, "b")).isTrue();
      assertFull(() -> put(store, "c"));

      for (Path link : links) {
        Files.deleteIfExists(link); // RocksDB has deleted the link of the failed flush.
      }
      while (!contains(store, "c")) { // RocksDB checks the disk every 5 s.
        try {
          put(store, "c");
        } catch (StorageException.Retryable e) {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
      }
      store.flush();
    }
    try (RocksStore store = RocksStore.open(dir, SETTINGS)) {
      assertThat(List.of("a", "b", "c")).allMatch(key -> contains(store, key));
    }
  }

  private List<Path> fillDisk() throws IOException {
    List<Path> links = new ArrayList<>();
    for (int number = 1; number < 100; number++) {
      Path next = dir.resolve("db-1").resolve(String.format("%06d.sst", number));
      if (Files.notExists(next)) {
        links.add(Files.createSymbolicLink(next, FULL));
      }
    }
    return links;
  }

  /**
   * Asserts that the call reports a full disk as a retryable failure. After a DataCorruptionException, the member would discard
   * its data instead.
   */
  private void assertFull(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(StorageException.Retryable.class)
        .hasMessageContaining(dir.toString())
        .hasMessageContaining("No space left on device");
  }

  private static void put(RocksStore store, String key) {
    StoreWrites writes = new StoreWrites();
    writes.put(key.getBytes(StandardCharsets.UTF_8), new byte[] {1});
    store.write(writes);
  }

  private static boolean contains(RocksStore store, String key) {
    try (StoreSnapshot snapshot = store.snapshot()) {
      return snapshot.get(key.getBytes(StandardCharsets.UTF_8)) != null;
    }
  }
}
