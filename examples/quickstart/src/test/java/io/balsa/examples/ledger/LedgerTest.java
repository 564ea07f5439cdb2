package io.balsa.examples.ledger;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the ledger example. docs/library/state-on-disk.md quotes the code between the markers. */
@Tag("slow")
class LedgerTest {
  // example:ledger-simulation
  @Test
  void ledgerSurvivesCrashesAndPartitions() {
    var workload =
        SimDurableWorkload.withSessions(
            Ledger::new,
            ResultCodec.BYTES,
            (random, unique) -> Bytes.utf8("bank account" + random.nextInt(5) + " 10 " + unique));
    RunScope brief = RunScope.FULL.withFaults(Duration.ofSeconds(2)).withClientsMax(1);
    Simulator.run(1, SimOptions.of(workload).within(brief));
  }
  // example:end
}
