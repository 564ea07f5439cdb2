package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine;

/** Replays the committed log to check the state and the sessions after each entry; see {@link SimSessionWorkload#check}. */
final class SessionCheck<S extends StateMachine<SessionResult<R>>, R> {
  private final Simulation<?> simulation;
  private final SimSessionWorkload<S, R> workload;

  SessionCheck(Simulation<?> simulation, SimSessionWorkload<S, R> workload) {
    this.simulation = simulation;
    this.workload = workload;
  }

  void run() {
    @SuppressWarnings("unchecked") // the simulation has the same workload
    S replica = (S) simulation.machines().create();
    SessionHistory sessions = new SessionHistory();
    for (Entry entry : simulation.invariants().committed().entries()) {
      var _ = EntryResult.apply(replica, entry);
      sessions.apply(entry);
      if (sessions.isDuplicate()) {
        simulation.reached(Coverage.SESSION_DUPLICATE_SUPPRESSED);
      }
      try {
        workload.check(replica, sessions.open());
      } catch (RuntimeException | AssertionError e) {
        throw new ApplicationFailure("the check of the state has failed", entry, replica, e);
      }
    }
  }
}
