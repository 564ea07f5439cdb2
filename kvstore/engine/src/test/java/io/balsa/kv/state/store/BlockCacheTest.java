package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class BlockCacheTest {
  private static final int ROWS = 1000;
  private static final int VALUE_BYTES = 4000;

  @ParameterizedTest
  @ValueSource(chars = {'K', 'L'})
  void blocksOfReplacedFilesLeaveTheCache(char table, @TempDir Path dir) {
    try (RocksStore store =
        RocksStore.open(dir, new RocksSettings(16 << 20, 64 << 20, (byte) 'L', -1))) {
      for (int round = 0; round < 4; round++) {
        StoreWrites writes = new StoreWrites();
        for (int row = 0; row < ROWS; row++) {
          writes.put(key(table, row), new byte[VALUE_BYTES]);
        }
        store.write(writes);
        store.reclaim(List.of(RowRange.ALL));
        try (StoreSnapshot rows = store.snapshot()) {
          for (int row = 0; row < ROWS; row++) {
            assertThat(rows.get(key(table, row))).hasSize(VALUE_BYTES);
          }
        }
      }
      long liveBytes = ROWS * VALUE_BYTES;
      assertThat(store.cacheBytes()).isBetween(liveBytes, 5 * liveBytes / 2);
    }
  }

  @ParameterizedTest
  @ValueSource(chars = {'K', 'L'})
  @EnabledOnOs(OS.LINUX)
  void lookupsReadLittleOfAFilterThatExceedsAShard(char table, @TempDir Path dir)
      throws IOException {
    try (RocksStore store =
        RocksStore.open(dir, new RocksSettings(32 << 20, 256 << 10, (byte) 'L', -1))) {
      StoreWrites writes = new StoreWrites();
      for (int row = 0; row < 100 * ROWS; row++) {
        writes.put(key(table, row), new byte[0]);
      }
      store.write(writes);
      store.reclaim(List.of(RowRange.ALL));
      try (StoreSnapshot rows = store.snapshot()) {
        long before = bytesReadByThisThread();
        for (int row = 0; row < ROWS; row++) {
          assertThat(rows.get(key(table, row))).isEmpty();
        }
        assertThat((bytesReadByThisThread() - before) / ROWS).isLessThan(10_000);
      }
    }
  }

  private static long bytesReadByThisThread() throws IOException {
    return Long.parseLong(
        Files.readAllLines(Path.of("/proc/thread-self/io")).get(0).replace("rchar: ", ""));
  }

  private static byte[] key(char table, int row) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put((byte) table).putInt(row).array();
  }
}
