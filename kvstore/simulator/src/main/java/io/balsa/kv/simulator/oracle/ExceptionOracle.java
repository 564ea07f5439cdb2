package io.balsa.kv.simulator.oracle;

import io.balsa.kv.api.KvException;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.RaftException;
import java.io.IOException;

/** Finds the bugs that members catch and only log. To clients, they look like injected faults. */
public final class ExceptionOracle implements Workload {
  private final StoreRun run;

  public ExceptionOracle(StoreRun run) {
    this.run = run;
    run.world().onLoggedFailure(this::checkLogged);
  }

  private void checkLogged(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (!(cause instanceof IOException
        || cause instanceof RaftException
        || cause instanceof KvException)) {
      run.violation("NoInternalError", "a member has logged %s", failure).initCause(failure);
    }
  }
}
