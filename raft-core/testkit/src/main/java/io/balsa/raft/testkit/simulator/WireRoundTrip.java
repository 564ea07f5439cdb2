package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Sends messages through the transport's codec, if the run has one, and flips bits in some frames. An intact frame must decode to
 * the message that was sent. A damaged frame must be rejected.
 */
final class WireRoundTrip {
  private static final int FLIPPED_BITS_MAX = 3;

  private final Simulation<?> simulation;
  private final Optional<WireCodec> wire;
  private final SplittableRandom random;

  WireRoundTrip(Simulation<?> simulation, Optional<Supplier<WireCodec>> wires) {
    this.simulation = simulation;
    this.wire = simulation.swarm().wire ? wires.map(Supplier::get) : Optional.empty();
    this.random = new SplittableRandom(simulation.swarm().wireSeed);
  }

  /** @param calm whether all frames stay intact */
  Optional<GroupMessage> transmit(GroupMessage message, boolean calm) {
    return wire.isPresent() ? transmit(wire.get(), message, calm) : Optional.of(message);
  }

  private Optional<GroupMessage> transmit(WireCodec codec, GroupMessage message, boolean calm) {
    boolean isDamaged = !calm && random.nextDouble() < simulation.swarm().flips;
    byte[] frame = codec.encode(message);
    simulation.reached(Coverage.WIRE_CODEC);
    if (isDamaged) {
      flipBits(frame);
      codec.decode(frame).ifPresent(arrived -> failOnAcceptedDamage(message, arrived));
      simulation.reached(Coverage.FRAME_REFUSED);
      return Optional.empty();
    }
    Optional<GroupMessage> arrived = codec.decode(frame);
    if (!arrived.equals(Optional.of(message))) {
      throw new PropertyViolation("WireRoundTrip", message + " is decoded as " + arrived);
    }
    return arrived;
  }

  /** Flips one to three adjacent bits. Any 32-bit CRC detects such a short burst of errors. */
  private void flipBits(byte[] frame) {
    int bits = random.nextInt(1, FLIPPED_BITS_MAX + 1);
    int first = random.nextInt(frame.length * 8 - bits);
    for (int bit = first; bit < first + bits; bit++) {
      frame[bit / 8] ^= (byte) (1 << (bit % 8));
    }
  }

  private static void failOnAcceptedDamage(GroupMessage sent, GroupMessage arrived) {
    throw new PropertyViolation(
        "DamagedFrameRejected", sent + " was damaged in transit, but was accepted as " + arrived);
  }
}
