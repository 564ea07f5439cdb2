package io.balsa.raft.storage.rocksdb.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The example of docs/library/state-on-disk.md in the simulator. */
@Tag("slow")
final class RocksStateSimulationTest {
  /** A command is an account (1 byte), an amount (8 bytes), and any reference. */
  static final class Ledger extends RocksStateMachine<Long> {
    Ledger(Path directory) {
      super(directory);
    }

    @Override
    protected Long apply(Batch db, Bytes command) {
      Bytes account = command.slice(0, 1);
      long balance = query(db, account).getLong(0) + command.getLong(1);
      db.put(account, Bytes.ofLong(balance));
      if (balance < 0) {
        throw new CommandRefusedException("insufficient funds"); // reverts the put
      }
      return balance;
    }

    @Override
    protected Bytes query(View db, Bytes account) {
      return db.get(account).orElse(Bytes.ofLong(0));
    }
  }

  static Bytes payment(SplittableRandom random, long uniqueNumber) {
    ByteBuffer command = ByteBuffer.allocate(17).put((byte) random.nextInt(4));
    return Bytes.wrap(command.putLong(random.nextInt(-9, 10)).putLong(uniqueNumber).array());
  }

  static final SimOptions<?> OPTIONS =
      SimOptions.of(
              SimDurableWorkload.withSessions(
                  Ledger::new, ResultCodec.LONG, (random, number) -> payment(random, number)))
          .within(RunScope.FULL.withFaults(Duration.ofSeconds(8)).withClientsMax(1));

  private int recoveries;
  private int restores;

  private Ledger open(Path directory) {
    Ledger ledger = new Ledger(directory);
    recoveries += ledger.lastApplied().index() > 0 ? 1 : 0;
    restores += Files.exists(directory.resolve("db-1")) ? 0 : 1;
    return ledger;
  }

  @Test
  void sessionsSurviveCrashesAndSnapshots() {
    var workload =
        SimDurableWorkload.withSessions(
            this::open, ResultCodec.LONG, RocksStateSimulationTest::payment);
    for (long seed = 1; recoveries == 0 || restores == 0; seed++) {
      assertThat(seed).as("the seeds until a recovery of a restored state").isLessThan(100);
      Simulator.run(seed, SimOptions.of(workload).within(OPTIONS.scope()));
    }
  }

  @Test
  void ledgerRunsWithoutSessions() {
    var workload = SimDurableWorkload.of(Ledger::new, RocksStateSimulationTest::payment);
    Simulator.run(
        1, SimOptions.of(workload).within(OPTIONS.scope().withFaults(Duration.ofSeconds(1))));
  }

  enum Seeds implements Supplier<SeedRunner> {
    LEDGER;

    @Override
    public SeedRunner get() {
      return new SimulatorSeeds(OPTIONS);
    }
  }

  @Test
  void simulatorFindsResultsThatAreNotStored() {
    var edit =
        new PlantedBug.Edit(
            "session/SessionTable.java", "journal.onApplied(session, number, outcome);", "");
    var bug =
        new PlantedBug(
            "SESSION_RESULT_NOT_STORED",
            "a crash loses the results of commands",
            "",
            List.of(edit));
    assertThat(new Patch(bug).apply(Seeds.LEDGER, RocksStateSimulationTest::firstViolation))
        .isPresent()
        .get()
        .isIn("StateMatchesReplay", "Convergence");
  }

  private static Optional<String> firstViolation(SeedRunner runner) {
    return Stream.iterate(1, seed -> seed < 100, seed -> seed + 1)
        .flatMap(seed -> runner.run(seed, OPTIONS.scope()).stream())
        .map(SeedRunner.Finding::property)
        .findFirst();
  }
}
