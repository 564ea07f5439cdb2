package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Typical bugs in durable state machines, and what the simulator must report for them. */
@Tag("slow")
final class SimDurableWorkloadTest {
  private static final RunScope SCOPE =
      RunScope.FULL.withFaults(Duration.ofSeconds(8)).withClientsMax(3);
  private static final int SEEDS_MAX = 60;

  enum Bug {
    NONE,
    FLUSH_WRITES_NOTHING,
    FLUSH_THROWS,
    SUM_WRITTEN_WITHOUT_INDEX,
    STALE_STATE_IN_BATCH,
    RESTORE_ADDS,
    STREAM_DIFFERS,
    NO_DIGEST
  }

  private final List<FileSum> opened = new ArrayList<>();

  /** A sum in a file. Its snapshots contain the name of this file, so they differ between the replicas. */
  private static final class FileSum implements DurableStateMachine<Long>, AutoCloseable {
    private final Path file;
    private final Bug bug;
    private EntryId applied = EntryId.ZERO;
    private EntryId written;
    private long sum;
    private int closes;

    FileSum(Path directory, Bug bug) throws IOException {
      this.file = directory.resolve("sum");
      this.bug = bug;
      if (Files.exists(file)) {
        ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
        applied = new EntryId(content.getLong(), content.getLong());
        sum = content.getLong();
      }
      written = applied;
    }

    private void write(EntryId id) {
      try {
        Files.write(
            file,
            ByteBuffer.allocate(24).putLong(id.term()).putLong(id.index()).putLong(sum).array());
        written = id;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public EntryId lastApplied() {
      return applied;
    }

    @Override
    public EntryId flush() {
      if (bug == Bug.FLUSH_THROWS) {
        throw new IllegalStateException("thrown by the test");
      }
      if (bug != Bug.FLUSH_WRITES_NOTHING) {
        write(applied);
      }
      return applied;
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      sum += command.getLong(0);
      if (bug == Bug.SUM_WRITTEN_WITHOUT_INDEX && id.index() == written.index() + 2) {
        write(written);
      }
      return sum;
    }

    @Override
    public void applyAll(List<Entry> commands, EntryId through, Results<Long> results) {
      long before = sum;
      for (Entry command : commands) {
        sum = bug == Bug.STALE_STATE_IN_BATCH ? before : sum;
        results.add(apply(command.id(), command.payload()));
      }
      applied = through;
    }

    @Override
    public Snapshot capture() {
      long captured = sum;
      return new Snapshot() {
        @Override
        public void writeTo(DataOutputStream sink) throws IOException {
          sink.writeLong(captured);
          sink.writeUTF(file.toString());
        }

        @Override
        public Optional<InputStream> open() {
          return Optional.of(
              new ByteArrayInputStream(
                  Bytes.ofLong(bug == Bug.STREAM_DIFFERS ? 0 : captured).toByteArray()));
        }
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      sum = snapshot.readLong() + (bug == Bug.RESTORE_ADDS ? sum : 0);
      applied = meta.last();
    }

    @Override
    public void close() {
      closes++;
    }
  }

  private abstract static class Sums implements SimWorkload<FileSum> {
    @Override
    public Bytes command(SplittableRandom random, long number) {
      return Bytes.ofLong(number);
    }

    @Override
    public Object observe(FileSum state, long number) {
      return state.sum;
    }

    @Override
    public Object digest(FileSum state) {
      return state.bug == Bug.NO_DIGEST ? SimWorkload.super.digest(state) : state.sum;
    }
  }

  private final class DurableSums extends Sums implements SimDurableWorkload<FileSum> {
    private final Bug bug;

    DurableSums(Bug bug) {
      this.bug = bug;
    }

    @Override
    public FileSum open(Path directory) throws IOException {
      FileSum state = new FileSum(directory, bug);
      opened.add(state);
      return state;
    }
  }

  @Test
  void correctMachinePassesAndLeavesNothingBehind() {
    SimulationBatch.runFixed(3, SimOptions.of(new DurableSums(Bug.NONE)).within(SCOPE));
    assertThat(opened)
        .isNotEmpty()
        .allMatch(state -> state.closes == 1 && Files.notExists(state.file.getParent()));
  }

  @ParameterizedTest
  @CsvSource({
    "FLUSH_WRITES_NOTHING, FlushIsDurable",
    "FLUSH_THROWS, has failed in flush",
    "SUM_WRITTEN_WITHOUT_INDEX, in one atomic write",
    "STALE_STATE_IN_BATCH, Convergence|StateMatchesReplay",
    "RESTORE_ADDS, a part of the previous state remains",
    "STREAM_DIFFERS, restored the snapshot",
    "NO_DIGEST, override SimWorkload.digest"
  })
  void bugIsReported(Bug bug, String report) {
    SimulatorSeeds seeds = new SimulatorSeeds(SimOptions.of(new DurableSums(bug)));
    var found =
        LongStream.rangeClosed(1, SEEDS_MAX)
            .mapToObj(seed -> seeds.run(seed, SCOPE))
            .flatMap(Optional::stream)
            .findFirst();
    assertThat(seeds.explain(found.orElseThrow()).report()).containsPattern(report);
    assertThat(opened).allMatch(state -> state.closes == 1);
  }

  @Test
  void durableMachineNeedsADurableWorkload(@TempDir Path directory) throws IOException {
    FileSum state = new FileSum(directory, Bug.NONE);
    Sums plain =
        new Sums() {
          @Override
          public FileSum create() {
            return state;
          }
        };
    assertThatThrownBy(() -> Simulator.run(1, SimOptions.of(plain)))
        .hasMessageContaining("needs a SimDurableWorkload");
  }
}
