package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.StoreFailureTest.FailingStore;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands that reach the store in several steps are atomic, and have the same effect as in one step. */
@Tag("slow")
final class SteppedWriteTest {
  private static final KvStateConfig ONE_STEP = StateConfigs.withTinyRangeCache(KvFixture.CONFIG);

  private final FailingStore store = new FailingStore();
  private final AtomicInteger interruptions = new AtomicInteger();

  @ParameterizedTest
  @ValueSource(ints = {2, 700})
  void crashBeforeAnyWriteLeavesAllOrNothing(int batchBytes) {
    RecordedLog log = new RecordedLog(batchBytes, 400);
    KvStateConfig config = StateConfigs.withBatchBytes(ONE_STEP, batchBytes);
    List<Integer> expected = hashesAfterEachEntry(log);
    try (KvStateMachine machine = KvStateMachine.on(store, config)) {
      store.beforeWrite = writes -> crashAndCheck(store, config, expected, 1);
      log.applyAllThrough(machine, 5, log.size());
    }
    assertThat(interruptions).hasValueGreaterThan(100);
  }

  /**
   * Recovers a copy of the store as after a crash, and checks its rows. With further crashes, does the same before each write of
   * the recovery.
   */
  private void crashAndCheck(
      FailingStore crashed, KvStateConfig config, List<Integer> expected, int furtherCrashes) {
    crashed.flush();
    FailingStore copy = new FailingStore(crashed.rows.afterCrash());
    countIfUnfinished(copy);
    if (furtherCrashes > 0) {
      copy.beforeWrite = writes -> crashAndCheck(copy, config, expected, furtherCrashes - 1);
    }
    try (KvStateMachine recovered = KvStateMachine.on(copy, config)) {
      assertThat(recovered.hashOfRows())
          .isEqualTo(expected.get((int) recovered.lastApplied().index()));
    }
  }

  @Test
  void commandIsRepeatedAfterFullDiskBetweenSteps() {
    RecordedLog log = new RecordedLog(3, 1000);
    Random random = new Random(3);
    try (KvStateMachine machine =
        KvStateMachine.on(store, StateConfigs.withBatchBytes(ONE_STEP, 700))) {
      store.beforeWrite =
          writes -> {
            if (random.nextInt(20) == 0) {
              throw new StorageException.Retryable("injected failure");
            }
          };
      while (machine.lastApplied().index() < log.size()) {
        try {
          log.applyRun(machine, 3, log.size());
        } catch (StorageException.Retryable e) {
          countIfUnfinished(store);
        }
      }
      assertThat(machine.hashOfRows()).isEqualTo(hashesAfterEachEntry(log).get(log.size()));
    }
    assertThat(interruptions).hasValueGreaterThan(10);
  }

  @Test
  void readersSeeNoStep() {
    RecordedLog log = new RecordedLog(4, 1000);
    try (KvStateMachine machine =
            KvStateMachine.on(store, StateConfigs.withBatchBytes(ONE_STEP, 2));
        KvStateMachine reference = KvStateMachine.on(new HeapStore(), ONE_STEP)) {
      store.beforeWrite =
          writes -> {
            machine.space().reclaimAll(); // Tries to publish a newer snapshot.
            log.applyAllThrough(reference, 1, machine.lastApplied().index());
            assertThat(allKeys(machine)).isEqualTo(allKeys(reference));
            assertThat(machine.hashOfRows()).isEqualTo(reference.hashOfRows());
          };
      log.applyAllThrough(machine, 5, log.size());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noWriteGrowsWithTheDeletedKeys(boolean revokesLease) {
    int batchBytes = 16 << 10;
    try (KvStateMachine machine =
        KvStateMachine.on(store, StateConfigs.withBatchBytes(ONE_STEP, batchBytes))) {
      apply(
          machine,
          KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(9)));
      for (int i = 0; i < 3000; i++) {
        apply(
            machine, KvCommand.newBuilder().setPut(KvFixture.putRequest("k" + i, "v").setLease(7)));
      }
      store.beforeWrite = writes -> assertThat(writes.bytes()).isLessThan(batchBytes);

      apply(
          machine,
          revokesLease
              ? KvCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7))
              : KvCommand.newBuilder()
                  .setDeleteRange(KvFixture.deleteOp("k", "l").getRequestDeleteRange()));

      assertThat(allKeys(machine).getCount()).isZero();
      assertThat(machine.applied().revision()).isEqualTo(3002);
    }
  }

  @Test
  void compactionOfLongKeysTakesSmallSteps() {
    try (KvStateMachine machine = KvStateMachine.on(store, ONE_STEP)) {
      for (int i = 0; i < 30; i++) {
        apply(
            machine,
            KvCommand.newBuilder().setPut(KvFixture.putRequest("k".repeat(100_000) + i, "")));
      }
      apply(
          machine,
          KvCommand.newBuilder()
              .setDeleteRange(KvFixture.deleteOp("k", "l").getRequestDeleteRange()));
      apply(machine, KvCommand.newBuilder().setPut(KvFixture.putRequest("z", "")));
      apply(
          machine,
          KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(33)));
      store.beforeWrite = writes -> assertThat(writes.bytes()).isLessThan(1 << 20);

      while (machine.compactStep()) {
        interruptions.incrementAndGet();
      }
    }
    assertThat(interruptions).hasValueGreaterThan(2);
  }

  private static void apply(KvStateMachine machine, KvCommand.Builder command) {
    EntryId id = new EntryId(1, machine.lastApplied().index() + 1);
    assertThat(machine.apply(id, CommandCodec.encode(command))).isInstanceOf(KvResult.Ok.class);
  }

  private static RangeResponse allKeys(KvStateMachine machine) {
    try (ReadView view = machine.view()) {
      // Set a limit, so that the remaining keys are counted through the range cache.
      return view.range(
          RangeRequest.newBuilder()
              .setKey(bytes("\0"))
              .setRangeEnd(bytes("\0"))
              .setLimit(3)
              .build());
    }
  }

  private void countIfUnfinished(FailingStore interrupted) {
    try (StoreSnapshot rows = interrupted.snapshot()) {
      interruptions.addAndGet(UndoLog.isUnfinished(rows) ? 1 : 0);
    }
  }

  private static List<Integer> hashesAfterEachEntry(RecordedLog log) {
    try (KvStateMachine machine = KvStateMachine.on(new HeapStore(), ONE_STEP)) {
      List<Integer> hashes = new ArrayList<>(List.of(machine.hashOfRows()));
      while (hashes.size() <= log.size()) {
        log.applyRun(machine, 1, log.size());
        hashes.add(machine.hashOfRows());
      }
      return hashes;
    }
  }
}
