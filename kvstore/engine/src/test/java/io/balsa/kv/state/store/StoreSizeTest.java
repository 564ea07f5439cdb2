package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class StoreSizeTest {
  private static final int TOTAL_BYTES = 2_100_000;

  /** With a larger overhead, the reported size of a small store would be mostly unused space. */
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

  @Test
  void tombstonesAreDueWhenTheyAreManyOrSlowDownScans(@TempDir Path dir) {
    try (RocksStore store =
        RocksStore.open(dir, new RocksSettings(16 << 20, 8 << 20, (byte) 'L', -1))) {
      StoreWrites puts = new StoreWrites();
      IntStream.range(0, 30_000).forEach(row -> puts.put(key('K', row), new byte[1]));
      store.write(puts);
      store.flush();
      delete(store, 3_000);
      assertThat(store.takeTombstoneRanges()).isEmpty();

      List<RowRange> due = dueAfterPolls(store);
      assertThat(due).hasSize(1);
      store.reclaim(due);
      assertThat(dueAfterPolls(store)).isEmpty();

      delete(store, 30_000);
      store.reclaim(store.takeTombstoneRanges());
      assertThat(dueAfterPolls(store)).isEmpty();
      assertThat(store.sizeBytes()).isLessThan(10_000);
    }
  }

  private static void delete(RocksStore store, int rows) {
    StoreWrites writes = new StoreWrites();
    IntStream.range(0, rows).forEach(row -> writes.delete(key('K', row)));
    store.write(writes);
  }

  private static List<RowRange> dueAfterPolls(RocksStore store) {
    try (StoreSnapshot rows = store.snapshot()) {
      for (int poll = 0; poll < 100; poll++) {
        assertThat(rows.count(key('K', 0), key('K', 3_000))).isZero();
      }
    }
    return store.takeTombstoneRanges();
  }

  private static byte[] key(char table, int row) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put((byte) table).putInt(row).array();
  }
}
