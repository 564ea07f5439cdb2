package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.store.OrderedReader.Direction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BulkWritesTest {
  @TempDir private Path dir;

  /** Each batch overwrites and deletes rows of its own and of the batches before it. */
  @Test
  void lastWriteToEachKeyTakesEffect() {
    TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    Random random = new Random(1);
    BulkWrites writes = new BulkWrites(1 << 10);
    try (RocksStore store =
        RocksStore.open(dir, new RocksSettings(1 << 16, 1 << 20, (byte) 'L', -1))) {
      for (int batch = 0; batch < 4; batch++) {
        writes.clear();
        for (int i = 0; i < 5_000; i++) {
          byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(random.nextInt(4_000)).array();
          byte[] value = new byte[random.nextInt(60)];
          random.nextBytes(value);
          if (random.nextInt(4) == 0) {
            model.remove(key);
            writes.delete(key);
          } else {
            model.put(key, value);
            writes.put(key, value);
          }
          assertThat(writes.contains(key)).isTrue();
          assertThat(writes.get(key)).isEqualTo(model.get(key));
        }
        store.writeFile(writes);
        assertContent(store, model);
      }
    }
  }

  private static void assertContent(RocksStore store, TreeMap<byte[], byte[]> model) {
    try (StoreSnapshot rows = store.snapshot();
        StoreCursor cursor = rows.cursor(new byte[0], new byte[] {1}, Direction.UP)) {
      for (Map.Entry<byte[], byte[]> expected : model.entrySet()) {
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(expected.getKey());
        assertThat(cursor.value()).isEqualTo(expected.getValue());
      }
      assertThat(cursor.next()).isFalse();
    }
  }
}
