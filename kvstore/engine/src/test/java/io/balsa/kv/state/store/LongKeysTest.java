package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests keys of 1 MiB. RocksDB 11.8 keeps the first and the last key of each file in its metadata, and in its MANIFEST. */
@Tag("slow")
final class LongKeysTest {
  private static final int KEY_BYTES = 1 << 20;
  private static final RocksSettings SETTINGS =
      new RocksSettings(16 << 20, 4 << 20, (byte) 'L', -1);

  @TempDir private Path dir;

  @BeforeEach
  void writeFilesWithLongKeys() {
    try (RocksStore store = RocksStore.open(dir, SETTINGS)) {
      for (byte file = 1; file <= 5; file++) {
        byte[] key = new byte[KEY_BYTES];
        key[0] = file;
        StoreWrites writes = new StoreWrites();
        writes.put(key, new byte[1]);
        store.write(writes);
        store.flush();
      }
    }
  }

  @Test
  void openingCopiesNoKeysToTheHeap() {
    assertThat(allocatedBy(() -> RocksStore.open(dir, SETTINGS).close())).isLessThan(KEY_BYTES);
  }

  @Test
  void flushingCopiesNoKeysToTheHeap() {
    try (RocksStore store = RocksStore.open(dir, SETTINGS)) {
      assertThat(allocatedBy(store::flush)).isLessThan(KEY_BYTES);
    }
  }

  @Test
  void baseLevelFollowsTheSizeOfTheFlushedFiles() throws IOException {
    try (Stream<Path> files = Files.walk(dir)) {
      Path options =
          files
              .filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
              .max(Comparator.naturalOrder())
              .orElseThrow();

      assertThat(Files.readAllLines(options))
          .filteredOn(line -> line.contains("max_bytes_for_level_base="))
          .hasSize(2)
          .noneMatch(line -> line.endsWith("=" + (256 << 20)));
    }
  }

  private static long allocatedBy(Runnable task) {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    task.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
