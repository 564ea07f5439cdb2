package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreSizeTest {
  private static final int TOTAL_BYTES = 2_100_000;

  /** Otherwise, a store raises the NOSPACE alarm too early, and disarms it after the next flush. */
  @ParameterizedTest
  @ValueSource(ints = {5_000, 50_000, 700_000})
  void unflushedRowsCountWithLittleOverhead(int valueBytes, @TempDir Path dir) {
    try (RocksStore store =
        RocksStore.open(dir, new RocksSettings(16 << 20, 64 << 20, (byte) 'L', -1))) {
      Random random = new Random(1);
      for (int row = 0; row < TOTAL_BYTES / valueBytes; row++) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        StoreWrites writes = new StoreWrites();
        writes.put(key('L', row), value);
        writes.put(key('K', row), new byte[1000]);
        store.write(writes);
      }
      long rowBytes = TOTAL_BYTES / valueBytes * (valueBytes + 1000L);
      assertThat(store.sizeBytes()).isBetween(rowBytes, rowBytes + 350_000);
    }
  }

  private static byte[] key(char table, int row) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put((byte) table).putInt(row).array();
  }
}
