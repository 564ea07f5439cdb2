package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.state.store.HeapStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tracked number of keys equals that of the state, and costs one scan. */
final class KeyTotalTest {
  private final Queue<Runnable> scans = new ArrayDeque<>();

  private static long actualKeys(KvStateMachine state) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    try (ReadView view = state.view()) {
      return view.range(RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
          .getCount();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void totalFollowsRandomCommandsAfterOneScan(long seed) {
    RecordedLog log = new RecordedLog(seed, 1_500);
    try (KvStateMachine state = KvStateMachine.on(new HeapStore(), KvFixture.CONFIG)) {
      log.applyAllThrough(state, 10, 300);
      CompletableFuture<Long> first = state.keyTotal(scans::add);
      log.applyAllThrough(state, 10, 400);
      scans.remove().run();
      assertThat(first).isCompletedWithValue(actualKeys(state));

      while (state.lastApplied().index() < log.size()) {
        log.applyRun(state, 3, log.size());
        assertThat(state.keyTotal(scans::add)).isCompletedWithValue(actualKeys(state));
      }
      assertThat(scans).isEmpty();
    }
  }

  @Test
  void restoredStateIsScannedAgain() throws IOException {
    try (KvFixture source = new KvFixture();
        KvFixture target = new KvFixture()) {
      target.put("old", "value");
      assertThat(target.machine.keyTotal(Runnable::run)).isCompletedWithValue(1L);
      source.put("a", "1");
      source.put("b", "2");

      SnapshotTest.restore(
          target.machine, source.machine.lastApplied(), SnapshotTest.capture(source.machine));

      assertThat(target.machine.keyTotal(Runnable::run)).isCompletedWithValue(2L);
    }
  }
}
