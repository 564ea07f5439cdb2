package io.balsa.kv.simulator.run;

/** The phases of a run, in their order. */
public enum Phase {
  /** Anything may fail, so only safety is promised. */
  FAULTS,
  /** A majority of the voters is healthy. The other members stay down or cut off. */
  MAJORITY,
  /** All members are healthy, and the clients are still active. */
  HEALED,
  /** The workloads have stopped, and their last operations complete. */
  SETTLING,
  /** The workloads make their final checks. */
  CHECKS
}
