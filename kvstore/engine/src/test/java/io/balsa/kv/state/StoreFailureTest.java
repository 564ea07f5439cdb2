package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A state machine on a store that fails temporarily. */
@Timeout(60)
final class StoreFailureTest {
  private static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(1000, Duration.ZERO), 1 << 16, 1 << 20);

  private final ManualRuntime runtime = new ManualRuntime(1);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failedCompactionIsReportedAndRetried(boolean failsAfterWrite) throws Exception {
    FailingStore store = new FailingStore();
    try (KvStateMachine machine = KvStateMachine.on(store, CONFIG)) {
      BackgroundCompaction.start(runtime, machine);
      apply(machine, KvCommand.newBuilder().setPut(KvFixture.putRequest("a", "1")));
      apply(machine, KvCommand.newBuilder().setPut(KvFixture.putRequest("a", "2")));
      store.beforeWrite =
          writes -> {
            if (writes.lookup(Tables.HISTORY_REMOVED) != null) {
              store.snapshotFails = failsAfterWrite;
              if (!failsAfterWrite) {
                throw new StorageException("injected failure");
              }
            }
          };
      CompletableFuture<Void> done = machine.compactionDone(3);
      apply(
          machine,
          KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(3)));
      assertThatThrownBy(() -> runtime.join(done)).hasCauseInstanceOf(StorageException.class);
      store.beforeWrite = writes -> {};
      store.snapshotFails = false;
      runtime.advance(Duration.ofSeconds(30));
      assertThat(machine.compactionDone(3)).isCompleted();
    }
  }

  /** Each large value fills a batch, so the disk is full after a part of the call. */
  @Test
  void callWithRemainingCommandsContinuesAfterFullDisk() {
    List<Entry> commands =
        IntStream.rangeClosed(1, 4)
            .mapToObj(i -> Entry.command(new EntryId(1, i), largePut()))
            .toList();
    FailingStore store = new FailingStore();
    try (KvStateMachine machine = KvStateMachine.on(store, CONFIG)) {
      AtomicInteger writes = new AtomicInteger();
      store.beforeWrite =
          batch -> {
            if (machine.lastApplied().index() > 0 && writes.incrementAndGet() == 2) {
              throw new StorageException.Retryable("injected failure");
            }
          };
      EntryId last = new EntryId(1, 4);
      Results results = new Results();
      assertThatThrownBy(() -> machine.applyAll(commands, last, results))
          .isInstanceOf(StorageException.Retryable.class);
      int applied = results.count;
      assertThat(applied).isBetween(1, 3).isEqualTo((int) machine.lastApplied().index());
      machine.applyAll(commands.subList(applied, 4), last, results);
      assertThat(results.count).isEqualTo(4);
      assertThat(machine.events().currentRevision()).isEqualTo(5);
      assertThat(machine.hashKv(0).hash()).isEqualTo(hashAfter(commands));
      apply(machine, KvCommand.newBuilder().setPut(KvFixture.putRequest("b", "1")));
    }
  }

  private static final class Results implements StateMachine.Results<KvResult> {
    int count;

    @Override
    public void add(KvResult result) {
      count++;
    }

    @Override
    public void refuse(String reason) {
      throw new AssertionError(reason);
    }
  }

  private static Bytes largePut() {
    return CommandCodec.encode(
        KvCommand.newBuilder().setPut(KvFixture.putRequest("a", "x".repeat(10 << 20))));
  }

  private static int hashAfter(List<Entry> commands) {
    try (KvStateMachine machine = KvStateMachine.on(new HeapStore(), CONFIG)) {
      var _ = machine.applyAll(commands, commands.get(commands.size() - 1).id());
      return machine.hashKv(0).hash();
    }
  }

  private static void apply(KvStateMachine machine, KvCommand.Builder command) {
    EntryId id = new EntryId(1, machine.lastApplied().index() + 1);
    assertThat(machine.apply(id, CommandCodec.encode(command))).isInstanceOf(KvResult.Ok.class);
  }

  /** A heap store whose writes fail if a hook throws an exception. */
  static final class FailingStore implements OrderedStore {
    final HeapStore rows;
    volatile Consumer<StoreWrites> beforeWrite = writes -> {};
    private volatile boolean snapshotFails;

    FailingStore() {
      this(new HeapStore());
    }

    FailingStore(HeapStore rows) {
      this.rows = rows;
    }

    @Override
    public StoreSnapshot snapshot() {
      if (snapshotFails) {
        throw new StorageException("injected failure");
      }
      return rows.snapshot();
    }

    @Override
    public void write(StoreWrites writes) {
      beforeWrite.accept(writes);
      rows.write(writes);
    }

    @Override
    public void flush() {
      rows.flush();
    }

    @Override
    public void reclaim(List<RowRange> ranges) {
      rows.reclaim(ranges);
    }

    @Override
    public Snapshot capture() {
      return rows.capture();
    }

    @Override
    public void restore(DataInputStream snapshot, RestoreValidator validator) throws IOException {
      rows.restore(snapshot, validator);
    }

    @Override
    public long sizeBytes() {
      return rows.sizeBytes();
    }

    @Override
    public long cacheBytes() {
      return 0;
    }

    @Override
    public long appendOnlyBytes() {
      return rows.appendOnlyBytes();
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
