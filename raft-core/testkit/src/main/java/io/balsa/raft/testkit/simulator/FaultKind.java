package io.balsa.raft.testkit.simulator;

import java.util.Locale;

/**
 * The kinds of faults of a run. Each kind is disabled in half of the runs, because faults of one kind can hide bugs
 * that faults of another kind would reveal.
 */
enum FaultKind {
  // Faults of processes.
  CRASHES,
  CRASH_POINTS,
  CRASH_LOOPS,
  PAUSES,
  STROBES,
  STALLED_PARTS,
  BROKEN_STATE_MACHINES,
  GRACEFUL_STOPS,

  // Faults of the network.
  PARTITIONS,
  PARTIAL_GRAPHS,
  LOSS_BURSTS,
  SLOW_LINKS,
  REPLAYS,
  HALF_OPEN_LINKS,
  FLAPPING_LINKS,
  CUT_SNAPSHOTS,
  LAGGING_NODES,
  /** Nodes receive false reports that a peer's process has ended. */
  HINTS,

  // Faults of disks.
  DISK_STALLS,
  SLOW_DISKS,
  DISK_ERRORS,
  FULL_DISKS,
  /** Some crashed nodes restart with a blank disk. */
  LOST_DISKS,

  // Faults of clocks.
  DRIFTS,
  CLOCK_JUMPS,

  // Changes of the leadership.
  TRANSFERS,
  TRANSFER_STORMS,
  ELECTION_STORMS;

  /** Returns the name by which a {@link RunScope} refers to this kind. */
  String switchName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
