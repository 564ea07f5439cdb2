package io.balsa.raft.testkit.simulator;

import io.balsa.raft.testkit.world.ProcessKilled;
import io.balsa.raft.testkit.world.SimProcess;

/**
 * One process of a node, as its observers see it. A task can continue after its process has crashed, and the driver
 * catches exceptions, so observers do all their work within {@link #observe}.
 */
record Incarnation(Simulation<?> simulation, SimNode<?> node, SimProcess process) {

  /** Runs the observation unless the process has crashed. An exception fails the run. */
  void observe(Runnable observation) {
    if (process.isAlive()) {
      simulation.world().check(observation);
    }
  }

  /** Crashes the process if the point is armed. Throws {@link ProcessKilled} if the process has crashed, here or before. */
  void pass(CrashPoint point) {
    if (process.isAlive()) {
      simulation.crashPoints().pass(point, node);
    }
    process.checkAlive();
  }
}
