package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static io.balsa.kv.state.KvFixture.putRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.txn.TxnWriter;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** A command that is refused after its first changes leaves nothing behind. */
final class RefusedCommandTest {

  @Test
  void rollBackRevertsOnlyTheCurrentCommand() {
    try (HeapStore store = new HeapStore();
        StoreSnapshot snapshot = store.snapshot()) {
      BatchOverlay rows =
          new BatchOverlay(snapshot, KvStateConfig.DEFAULT.limits().newVersionCache());
      new MvccWriter(rows, 1, -1, 1 << 20, Stamp.NONE).put(bytes("a"), bytes("kept"), 0);
      rows.commit(new CRC32C());

      MvccWriter refused = new MvccWriter(rows, 2, -1, 1 << 20, Stamp.NONE);
      refused.put(bytes("b"), bytes("1"), 0);
      refused.deleteRange(bytes("a"), bytes(""), null);
      assertThat(refused.reader().latest(bytes("a"))).isNull();
      rows.rollBack();

      MvccReader after = new MvccWriter(rows, 2, -1, 1 << 20, Stamp.NONE).reader();
      assertThat(after.latest(bytes("a"))).isNotNull();
      assertThat(after.latest(bytes("b"))).isNull();
    }
  }

  @Test
  void ignoreValueNeedsAnExistingKey() {
    try (HeapStore store = new HeapStore();
        StoreSnapshot snapshot = store.snapshot()) {
      BatchOverlay rows =
          new BatchOverlay(snapshot, KvStateConfig.DEFAULT.limits().newVersionCache());
      MvccWriter writer = new MvccWriter(rows, 1, -1, 1 << 20, Stamp.NONE);
      assertThatThrownBy(
              () ->
                  new TxnWriter(writer, (key, end, memory) -> 0, ResultMemory.UNLIMITED)
                      .put(putRequest("a", "").setIgnoreValue(true).build()))
          .hasMessage(KvError.KEY_NOT_FOUND.text());
    }
  }
}
