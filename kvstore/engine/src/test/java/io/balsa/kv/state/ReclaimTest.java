package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeStoppedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reclaiming the disk space of deleted rows. */
@Tag("slow")
class ReclaimTest {
  private static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(10_000, Duration.ZERO), 64 << 20, 8 << 20);
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  @TempDir Path dir;

  @Test
  void reclaimFreesSpaceWithoutFurtherWrites() {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      fill(machine);
      apply(
          machine,
          KvCommand.newBuilder()
              .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO)));
      machine.space().reclaimAll();
      assertThat(machine.space().fileBytes())
          .as("the history still contains the deleted values")
          .isGreaterThan(2_000_000);
      apply(
          machine,
          KvCommand.newBuilder()
              .setCompaction(
                  CompactionRequest.newBuilder().setRevision(machine.events().currentRevision())));
      assertThat(machine.compactStep()).as("more history to remove after one step").isFalse();
      machine.space().reclaimAll();
      assertThat(machine.space().fileBytes()).isLessThan(200_000);
      assertThat(machine.hashKv(0).hashRevision()).isEqualTo(202);
    }
  }

  @Test
  void removedHistoryIsDeadAtOnceAndReclaimedAfterARestart() {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      fill(machine);
      var _ = machine.flush();
      assertThat(machine.space().liveBytes()).isBetween(2_000_000L, 2_020_000L);
      apply(
          machine,
          KvCommand.newBuilder()
              .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO)));
      apply(
          machine,
          KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(202)));
      assertThat(machine.compactStep()).isFalse();
    }
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      StateSpace space = machine.space();
      space.reclaimExcess(new DiskPlan(1 << 30, Long.MAX_VALUE), false);
      assertThat(space.liveBytes()).isLessThan(20_000);
      assertThat(space.totalBytes()).as("negligible for this quota").isGreaterThan(2_000_000);

      space.reclaimExcess(new DiskPlan(4 << 20, Long.MAX_VALUE), false);
      assertThat(space.totalBytes()).isLessThan(20_000);
      assertThat(space.fileBytes()).isLessThan(200_000);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 7", "200, 0", "200, 7"})
  void deletionOfAllKeysFitsIntoItsEstimate(int randomKeyBytes, long lease) {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      apply(
          machine,
          KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
      Random random = new Random(5);
      byte[] suffix = new byte[randomKeyBytes];
      for (int i = 0; i < 10_000; i++) {
        random.nextBytes(suffix);
        ByteString key = ByteString.copyFromUtf8("k" + i).concat(ByteString.copyFrom(suffix));
        apply(
            machine,
            KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(key).setLease(lease)));
      }
      StateSpace space = machine.space();
      space.reclaimAll();
      long before = space.fileBytes();
      long estimate = space.deletionBytes();
      apply(
          machine,
          KvCommand.newBuilder()
              .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO)));
      var _ = machine.flush();
      assertThat(space.fileBytes() - before).isBetween(estimate / 4, estimate);
      space.reclaimAll();
      assertThat(space.deletionBytes()).isLessThan(estimate / 10);
    }
  }

  /**
   * A few long keys leave too few tombstones to trigger a rewrite. But while they count, the space that is reserved for their
   * deletion could keep the store from accepting writes.
   */
  @Test
  void deletedLongKeysStopCountingUnderPressure() {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      for (int i = 0; i < 2_000; i++) {
        apply(machine, put("short" + i, ""));
      }
      Random random = new Random(5);
      byte[] suffix = new byte[20_000];
      ByteString prefix = ByteString.copyFromUtf8("long");
      for (int i = 0; i < 100; i++) {
        random.nextBytes(suffix);
        ByteString key = prefix.concat(ByteString.copyFrom(suffix));
        apply(machine, KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(key)));
      }
      StateSpace space = machine.space();
      space.reclaimAll();
      long before = space.deletionBytes();

      var longKeys =
          DeleteRangeRequest.newBuilder().setKey(prefix).setRangeEnd(ByteString.copyFromUtf8("m"));
      apply(machine, KvCommand.newBuilder().setDeleteRange(longKeys));
      var history = CompactionRequest.newBuilder().setRevision(machine.events().currentRevision());
      apply(machine, KvCommand.newBuilder().setCompaction(history));
      while (machine.compactStep()) {
        assertThat(space.isSettled()).isFalse();
      }
      space.reclaimExcess(new DiskPlan(16 << 20, Long.MAX_VALUE), true);

      assertThat(space.deletionBytes()).isLessThan(before / 10);
    }
  }

  /** A read or write that starts and ends within one reclaim wasn't blocked by it. */
  @Test
  void readsAndWritesContinueDuringReclaim() throws Exception {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      fill(machine);
      AtomicLong runs = new AtomicLong(); // odd while files are rewritten
      AtomicBoolean enough = new AtomicBoolean();
      CompletableFuture<Void> reclaiming =
          CompletableFuture.runAsync(() -> {
            while (!enough.get()) {
              runs.incrementAndGet();
              machine.space().reclaimAll();
              runs.incrementAndGet();
            }
          });
      boolean wrote = false;
      boolean read = false;
      long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
      for (int i = 0; !(wrote && read); i++) {
        assertThat(System.nanoTime()).as("wrote %s, read %s", wrote, read).isLessThan(deadline);
        String value = "v" + i;
        wrote |= isWithinOneRun(runs, () -> apply(machine, put("k", value)));
        read |= isWithinOneRun(runs, () -> assertThat(valueOf(machine, "k")).isEqualTo(value));
      }
      enough.set(true);
      reclaiming.get(30, TimeUnit.SECONDS);
    }
  }

  private static boolean isWithinOneRun(AtomicLong runs, Runnable call) {
    long before = runs.get();
    call.run();
    return before % 2 == 1 && runs.get() == before;
  }

  @Test
  void reclaimFailsAfterClose() {
    KvStateMachine machine = KvStateMachine.open(dir, CONFIG);
    machine.close();
    assertThatThrownBy(machine.space()::reclaimAll).isInstanceOf(NodeStoppedException.class);
  }

  private static void fill(KvStateMachine machine) {
    Random random = new Random(5);
    for (int i = 0; i < 200; i++) {
      byte[] value = new byte[10_000];
      random.nextBytes(value);
      apply(
          machine,
          KvCommand.newBuilder()
              .setPut(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("k" + i))
                      .setValue(ByteString.copyFrom(value))));
    }
  }

  private static KvCommand.Builder put(String key, String value) {
    return KvCommand.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value)));
  }

  private static String valueOf(KvStateMachine machine, String key) {
    try (ReadView view = machine.view()) {
      return view.range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
          .getKvs(0)
          .getValue()
          .toStringUtf8();
    }
  }

  private static void apply(KvStateMachine machine, KvCommand.Builder command) {
    EntryId id = new EntryId(1, machine.lastApplied().index() + 1);
    assertThat(machine.apply(id, CommandCodec.encode(command))).isInstanceOf(KvResult.Ok.class);
  }
}
