package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.contract.LogModel;
import io.balsa.raft.testkit.disk.FaultyDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Makes each disk call of a log fail in turn, one per run. Each run ends with a killed process or a power failure. */
@Tag("slow")
final class LogErrorPathsTest {
  private static final Path DIRECTORY = Path.of("/member/log");
  private static final GroupId GROUP = GroupId.of(7);
  private static final long SEGMENT_BYTES = 2 << 10;

  /** One run of a log, with its acknowledged and its attempted state. */
  private static final class LogRun {
    final MemoryDisk platter = new MemoryDisk();
    final FaultyDisk disk = new FaultyDisk(platter);
    LogModel acknowledged = new LogModel();
    LogModel attempted = new LogModel();
    boolean writing;
    int repeatedCalls;

    /** Starts the log twice, and each time writes several segments, reads, and compacts. */
    void run() {
      for (int start = 0; start < 2; start++) {
        FileLogStore store = FileLogStore.on(disk, DIRECTORY, SEGMENT_BYTES);
        try {
          writing = true;
          adopt(repeatIfFull(() -> store.open(GROUP)));
          for (int i = 0; i < 8; i++) {
            long index = acknowledged.lastIndex() + 1;
            writing = true;
            write(store, index);
            writing = false;
            assertThat(store.read(GROUP, index, index + 1, 1000)).hasSize(1);
          }
          writing = true;
          compact(store);
        } catch (StorageException e) {
          assertRejectsWrites(store);
          throw e;
        }
        store.close();
      }
    }

    private void adopt(RestoredState found) {
      acknowledged.adopt(found);
      attempted = acknowledged.copy();
    }

    private void write(FileLogStore store, long index) {
      Entry entry = Entry.command(new EntryId(1, index), Bytes.wrap(new byte[300]));
      HardState hardState = new HardState(index, Optional.of(NodeId.of("n1")));
      PersistBatch batch =
          new PersistBatch(GROUP, index, Optional.of(hardState), Optional.empty(), List.of(entry));
      attempted.persist(batch);
      repeatIfFull(() -> {
        store.persist(List.of(batch));
        return true;
      });
      acknowledged.persist(batch);
    }

    /** Repeats a call after a {@link StorageException.Retryable}, as the node does. */
    private <T> T repeatIfFull(Supplier<T> call) {
      try {
        return call.get();
      } catch (StorageException.Retryable e) {
        repeatedCalls++;
        disk.heal();
        return call.get();
      }
    }

    private void compact(FileLogStore store) {
      var base = acknowledged.baseAt(acknowledged.lastIndex() - 2);
      acknowledged.compact(base);
      attempted.compact(base);
      repeatIfFull(() -> {
        store.compact(GROUP, base);
        return true;
      });
    }

    /** After a failed write the store must reject all others: the next fsync does not cover the lost pages (trap D4). */
    private void assertRejectsWrites(FileLogStore store) {
      if (writing) {
        disk.heal();
        assertThatThrownBy(() -> write(store, acknowledged.lastIndex() + 1))
            .isInstanceOf(StorageException.class)
            .hasMessageContaining("can't be used");
      }
      try {
        store.close();
      } catch (StorageException e) {
        assertThat(e).hasMessageContaining(DIRECTORY.toString());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "BROKEN, false",
    "BROKEN, true",
    "FULL, false",
    "FULL, true",
    "SHORT, false",
    "SHORT, true"
  })
  void failedDiskCallsLoseNoAcknowledgedWrite(FaultyDisk.Fault fault, boolean permanent) {
    LogRun healthy = new LogRun();
    healthy.run();
    long calls = healthy.disk.calls();
    assertThat(calls).isGreaterThan(150);
    int failures = 0;
    int repeatedCalls = 0;
    for (long call = 1; call <= calls; call++) {
      LogRun run = new LogRun();
      run.disk.failAt(call, fault, permanent);
      String which = fault + (permanent ? " from call " : " at call ") + call + " of " + calls;
      try {
        run.run();
      } catch (StorageException e) {
        failures++;
        assertThat(run.disk.failed()).as(which).isTrue();
        assertThat(fault).as(which).isNotEqualTo(FaultyDisk.Fault.SHORT);
        assertThat(e).as(which).hasMessageContaining(DIRECTORY.toString());
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(which, e);
      }
      repeatedCalls += run.repeatedCalls;
      run.disk.heal();
      check(run, run.platter.killProcess(), which);
      check(run, run.platter.losePower(new SplittableRandom(call)), which);
    }
    assertThat(failures > 0)
        .as("%d of %d runs failed", failures, calls)
        .isEqualTo(fault != FaultyDisk.Fault.SHORT);
    assertThat(repeatedCalls > 0)
        .as("%d calls were repeated", repeatedCalls)
        .isEqualTo(fault == FaultyDisk.Fault.FULL);
  }

  private static void check(LogRun run, MemoryDisk after, String which) {
    try (FileLogStore store = FileLogStore.on(after, DIRECTORY, SEGMENT_BYTES)) {
      RestoredState found = store.open(GROUP);
      LogModel log =
          found.lastIndex() == run.acknowledged.lastIndex()
              ? run.acknowledged.copy()
              : run.attempted.copy();
      log.adopt(found);
      assertThat(found).as(which).isEqualTo(log.expected());
      long first = log.base().index() + 1;
      assertThat(store.read(GROUP, first, Long.MAX_VALUE, Long.MAX_VALUE))
          .as(which)
          .isEqualTo(log.read(first, Long.MAX_VALUE, Long.MAX_VALUE));
    } catch (StorageException e) {
      throw new AssertionError(which, e);
    }
  }
}
