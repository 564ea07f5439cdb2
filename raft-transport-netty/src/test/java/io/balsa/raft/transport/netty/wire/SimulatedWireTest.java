package io.balsa.raft.transport.netty.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.testkit.contract.RandomMessages;
import io.balsa.raft.testkit.simulator.Coverage;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import java.time.Duration;
import java.util.SortedMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clusters that speak this transport's bytes, some of which are damaged on the way. */
@Tag("slow")
final class SimulatedWireTest {
  private static final int SEEDS = 25;

  @Test
  void freshSeedsPass() {
    SimulationBatch.runFresh(
        SEEDS, SimOptions.DEFAULT.withWire(SimulatedWire::new).withFaults(Duration.ofSeconds(10)));
  }

  @Test
  void firstSeedsDetectDamagedFrames() {
    SortedMap<Coverage, Long> reached =
        SimulationBatch.runFixed(SEEDS / 5, SimOptions.DEFAULT.withWire(SimulatedWire::new))
            .reached();
    assertThat(reached).containsKeys(Coverage.WIRE_CODEC, Coverage.FRAME_REFUSED);
  }

  @Test
  void intactFramesAreDecodedAndDamagedOnesRefused() {
    SimulatedWire wire = new SimulatedWire();
    for (GroupMessage message : new RandomMessages(1).oneOfEach()) {
      byte[] frame = wire.encode(message);
      assertThat(wire.decode(frame)).contains(message);
      for (int bit = 0; bit < frame.length * 8; bit++) {
        byte[] damaged = frame.clone();
        damaged[bit / 8] ^= (byte) (1 << (bit % 8));
        assertThat(wire.decode(damaged)).as("%s with bit %d flipped", message, bit).isEmpty();
      }
    }
  }
}
