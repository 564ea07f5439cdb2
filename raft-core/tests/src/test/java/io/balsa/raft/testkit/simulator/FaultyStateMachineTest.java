package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Typical bugs in users' state machines, and the properties that the simulator must report for them. */
@Tag("slow")
final class FaultyStateMachineTest {
  private static final int SEEDS = 10;
  private static final int LARGE_BYTES = 600;
  private static final RunScope SCOPE = RunScope.FULL.withFaults(Duration.ofSeconds(10));

  /** A correct state machine, which the others break. */
  private static class Sum implements StateMachine<Long> {
    long sum;

    @Override
    public Long apply(EntryId id, Bytes command) {
      sum += command.getLong(0);
      return sum;
    }

    long read() {
      return sum;
    }

    @Override
    public Snapshot capture() {
      long captured = sum;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      sum = snapshot.readLong();
    }
  }

  /** Replicas diverge, as with hash order, the clock or unseeded randomness. */
  private static final class NondeterministicState extends Sum {
    private final long replicaValue = System.identityHashCode(this);

    @Override
    public Long apply(EntryId id, Bytes command) {
      return super.apply(
          id, Bytes.ofLong(command.getLong(0) + (id.index() % 10 == 0 ? replicaValue : 0)));
    }
  }

  /**
   * Changes its state at random after entry 200, when many replicas have restored a snapshot. Two replicas often still reach the
   * same state by chance.
   */
  private static final class RandomState extends Sum {
    @Override
    public Long apply(EntryId id, Bytes command) {
      sum += id.index() > 200 && ThreadLocalRandom.current().nextBoolean() ? 1 : 0;
      return super.apply(id, command);
    }
  }

  /** The replicas have the same state but return different results. */
  private static final class NondeterministicResult extends Sum {
    private final long replicaValue = System.identityHashCode(this);

    @Override
    public Long apply(EntryId id, Bytes command) {
      return super.apply(id, command) ^ replicaValue;
    }
  }

  /** The snapshot lacks part of the state. */
  private static final class IncompleteSnapshot extends Sum {
    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      super.restore(meta, snapshot);
      sum = sum / 2 * 2;
    }
  }

  /** The snapshot lacks a part of the state that only has an effect later. */
  private static final class IncompleteSnapshotWithLaterEffect extends Sum {
    private long commands;

    @Override
    public Long apply(EntryId id, Bytes command) {
      commands++;
      return super.apply(id, Bytes.ofLong(command.getLong(0) + (commands % 10 == 0 ? 1 : 0)));
    }
  }

  /** The snapshot contains the state at the time of writing instead of the captured one. */
  private static final class LiveSnapshot extends Sum {
    @Override
    public Snapshot capture() {
      return sink -> sink.writeLong(sum);
    }
  }

  /** Reads change the state, but only on the node that serves them. */
  private static final class ChangedByReads extends Sum {
    @Override
    long read() {
      return sum++;
    }
  }

  /** A state machine that throws an exception on all replicas. */
  private static final class Throwing extends Sum {
    @Override
    public Long apply(EntryId id, Bytes command) {
      if (id.index() >= 20) {
        throw new IllegalStateException("unexpected");
      }
      return super.apply(id, command);
    }
  }

  /** Refuses a part of the commands, in accordance with the contract. */
  private static class Refusing extends Sum {
    @Override
    public Long apply(EntryId id, Bytes command) {
      if (isRefused(command)) {
        throw new CommandRefusedException("odd");
      }
      return super.apply(id, command);
    }

    static boolean isRefused(Bytes command) {
      return command.getLong(0) % 10 == 1;
    }
  }

  /** Refuses commands after they have changed the state. */
  private static final class RefusingTooLate extends Refusing {
    @Override
    public Long apply(EntryId id, Bytes command) {
      sum += isRefused(command) ? 1 : 0;
      return super.apply(id, command);
    }
  }

  /** Refuses commands because of the state of the node instead of the replicated state. */
  private static final class RefusingLocally extends Sum {
    private final int replicaValue = System.identityHashCode(this) % 10;

    @Override
    public Long apply(EntryId id, Bytes command) {
      if (id.index() % 10 == replicaValue) {
        throw new CommandRefusedException("the disk is full");
      }
      return super.apply(id, command);
    }
  }

  @Test
  void correctStateMachinePasses() {
    assertThat(findings(Refusing::new)).isEmpty();
  }

  @Test
  void refusalsThatChangeTheStateAreDetected() {
    assertThat(findings(RefusingTooLate::new))
        .hasSize(SEEDS)
        .extracting(Finding::property)
        .containsOnly("RefusalHasNoEffect");
  }

  @Test
  void refusalsThatDifferBetweenReplicasAreDetected() {
    assertThat(findings(RefusingLocally::new))
        .hasSize(SEEDS)
        .extracting(Finding::property)
        .isSubsetOf("StateMatchesReplay", "Convergence", "RefusalHasNoEffect");
  }

  @Test
  void firstCommandWithDifferentEffectsIsReported() {
    List<Finding> findings = findings(NondeterministicState::new);
    assertThat(findings)
        .hasSize(SEEDS)
        .extracting(Finding::property)
        .isSubsetOf("StateMatchesReplay", "Convergence");
    assertThat(explanation(NondeterministicState::new))
        .containsPattern(
            """
            n\\d and another replica have different states, for the first time after \\d*0@t\\d+
              probable reason  the command depends on .*
              command \\d*0@t\\d+ +0x.*
              state before +0x0000[0-9a-f]{12}
              state of n\\d +0x[0-9a-f]{16}
              other replica +0x[0-9a-f]{16}
              consequence +(StateMatchesReplay|Convergence): .*$\
            """);
  }

  @Test
  void randomCommandIsNotBlamedOnASnapshot() {
    SimulatorSeeds seeds = seeds(RandomState::new);
    assertThat(findings(RandomState::new))
        .isNotEmpty()
        .extracting(finding -> seeds.explain(finding).report())
        .noneMatch(report -> report.contains(" restored the snapshot of "));
  }

  @Test
  void exceptionIsReportedWithItsCommand() {
    List<Finding> findings = findings(Throwing::new);
    assertThat(findings).hasSizeGreaterThan(SEEDS / 2);
    Finding finding = findings.get(0);
    assertThat(finding.property()).isEqualTo("IllegalStateException");
    assertThat(finding.report())
        .containsPattern("^seed \\d+: n\\d has failed while it applied a command: .*: unexpected\n")
        .containsPattern("\n  command 2\\d@t\\d+ +0x")
        .containsPattern("\n +at .*Throwing.apply\\(FaultyStateMachineTest.java:\\d+\\)\n")
        .containsPattern("\n  last commands(\n    \\d+@t\\d+ +0x.+ → \\d+){8}$");
  }

  @Test
  void differingResultsAreDetected() {
    assertThat(findings(NondeterministicResult::new))
        .hasSize(SEEDS)
        .extracting(Finding::property)
        .containsOnly("StateMatchesReplay");
  }

  @Test
  void incompleteSnapshotIsReported() {
    assertThat(explanation(IncompleteSnapshot::new))
        .containsPattern("n\\d restored the snapshot of entry \\S+, but has a different state\n")
        .contains("\n  probable reason  save or capture omits a part of the state");
  }

  @Test
  void incompleteSnapshotIsReportedAfterALaterCommand() {
    assertThat(explanation(IncompleteSnapshotWithLaterEffect::new))
        .containsPattern("after \\S+, because n\\d restored the snapshot of entry \\S+\n")
        .contains("\n  probable reason  save or capture omits a part of the state");
  }

  @Test
  void snapshotOfLiveStateIsReported() {
    assertThat(explanation(LiveSnapshot::new))
        .containsPattern("n\\d wrote a snapshot of entry \\S+ that contains another state\n")
        .contains("\n  probable reason  save or capture doesn't copy all collections")
        .contains("\n  snapshot         ", "\n  correct state    ");
  }

  @Test
  void readThatChangesTheStateIsReported() {
    assertThat(explanation(ChangedByReads::new)).contains("without a command");
  }

  private static List<Finding> findings(Supplier<Sum> stateMachines) {
    SeedRunner seeds = seeds(stateMachines);
    return LongStream.rangeClosed(1, SEEDS)
        .mapToObj(seed -> seeds.run(seed, SCOPE))
        .flatMap(Optional::stream)
        .toList();
  }

  /** Returns the report of the first failure, which must be caused by different states. */
  private static String explanation(Supplier<Sum> stateMachines) {
    SimulatorSeeds seeds = seeds(stateMachines);
    Finding first =
        LongStream.rangeClosed(1, SEEDS)
            .mapToObj(seed -> seeds.run(seed, RunScope.FULL))
            .flatMap(Optional::stream)
            .findFirst()
            .orElseThrow();
    assertThat(first.property()).isIn("StateMatchesReplay", "Convergence");
    return seeds.explain(first).story();
  }

  private static SimulatorSeeds seeds(Supplier<Sum> stateMachines) {
    return new SimulatorSeeds(SimOptions.of(new Subject(stateMachines)));
  }

  private record Subject(Supplier<Sum> stateMachines) implements SimWorkload<Sum> {
    @Override
    public Sum create() {
      return stateMachines.get();
    }

    @Override
    public Bytes command(SplittableRandom random, long number) {
      // Commands differ in size, which also tests limits by bytes.
      byte[] command = new byte[Long.BYTES + (random.nextInt(10) == 0 ? LARGE_BYTES : 0)];
      Bytes.ofLong(number).copyTo(command, 0);
      return Bytes.wrap(command);
    }

    @Override
    public Object observe(Sum stateMachine, long number) {
      return stateMachine.read();
    }
  }
}
