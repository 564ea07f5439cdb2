package io.balsa.kv.maintenance;

import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites database files on a separate lane to free the disk space of deleted data. A run may take minutes. All
 * requests that arrive during a run share the next run. Closing the state makes all runs fail. Thread-safe.
 */
final class SpaceReclaimer {
  private final KvStateMachine state;
  private final Lane lane;

  /** The queued run; null if there is none. */
  private @Nullable CompletableFuture<Void> queued;

  SpaceReclaimer(RaftRuntime runtime, KvStateMachine state) {
    this.state = state;
    this.lane = runtime.lane("kv-reclaim");
  }

  /** Queues a run, unless one is already queued, and returns a future that completes when the queued run has ended. */
  synchronized CompletableFuture<Void> reclaim() {
    if (queued == null) {
      queued = CompletableFuture.runAsync(this::run, lane);
    }
    return queued.copy();
  }

  private void run() {
    synchronized (this) {
      queued = null;
    }
    state.reclaimSpace();
  }
}
