package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.Prefetcher;
import io.balsa.kv.state.store.RocksSettings;
import io.balsa.kv.state.store.StoreFactory;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lists keys on a disk where each read takes a given time. */
final class ReadAheadTest implements HeapStore.Faults, Prefetcher {
  private static final int KEYS = 500;

  private final List<Long> prefetched = new ArrayList<>();
  private long nanosPerRead = 1_000_000;
  private long nanos;

  @Override
  public Prefetcher prefetcher() {
    return this;
  }

  @Override
  public void beforeDiskRead() {
    nanos += nanosPerRead;
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public void load(List<byte[]> keys) {
    keys.forEach(key -> prefetched.add(Tables.logRevision(key)));
  }

  private void list(int limit) {
    KvStateConfig config = KvStateConfig.DEFAULT;
    StoreFactory stores = new HeapStore.Factory(new MemoryDisk(), this);
    try (KvStateMachine state =
        KvStateMachine.on(
            stores.open(Path.of("/state"), new RocksSettings(0, 0, Tables.LOG, -1)), config)) {
      for (int i = 1; i <= KEYS; i++) {
        var put =
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k" + i))
                .setValue(ByteString.copyFrom(new byte[300]));
        var _ =
            state.apply(new EntryId(1, i), CommandCodec.encode(KvCommand.newBuilder().setPut(put)));
      }
      var range =
          RangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setRangeEnd(ByteString.copyFromUtf8("l"))
              .setLimit(limit);
      try (ReadView view = state.view()) {
        assertThat(view.encodedRange(range.build(), ResultMemory.UNLIMITED).size())
            .isGreaterThan(300 * limit);
      }
    }
  }

  @Test
  void slowListPrefetchesNearlyAllValuesOnce() {
    list(KEYS);
    assertThat(prefetched).doesNotHaveDuplicates().hasSizeGreaterThan(KEYS - 20);
  }

  @Test
  void shortPagePrefetchesLittle() {
    list(3);
    assertThat(prefetched).hasSizeLessThan(6);
  }

  @Test
  void fastListPrefetchesNothing() {
    nanosPerRead = 30_000;
    list(KEYS);
    assertThat(prefetched).isEmpty();
  }
}
