package io.balsa.examples.simulate;

import io.balsa.raft.testkit.simulator.SessionWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.transport.netty.wire.SimulatedWire;
import java.util.Locale;

/** The workloads of simulated clusters. */
enum Workload {
  /** Writes and reads of a few registers. */
  REGISTER(SimOptions.DEFAULT),
  /** Registers with client sessions, which apply each command exactly once. */
  SESSION(SimOptions.of(SessionWorkload.SUBJECT));

  private final SimOptions<?> options;

  Workload(SimOptions<?> options) {
    this.options = options.withWire(SimulatedWire::new);
  }

  SimOptions<?> options() {
    return options;
  }

  /** Returns the builder of command lines that repeat a run. */
  Replay replay() {
    return this == REGISTER ? new Replay("") : new Replay("--workload " + this + " ");
  }

  /** Returns the name used on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
