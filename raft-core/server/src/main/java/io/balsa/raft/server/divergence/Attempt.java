package io.balsa.raft.server.divergence;

import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** An asynchronous action that runs once at a time, and waits for the next tick after a failure. Confined to its lane. */
final class Attempt {
  private final RaftRuntime.Lane lane;
  private final Runnable onSuccess;
  private boolean isRunning;
  private boolean hasFailed;

  Attempt(RaftRuntime.Lane lane, Runnable onSuccess) {
    this.lane = lane;
    this.onSuccess = onSuccess;
  }

  /**
   * Starts the action, unless it is still running, or has failed since the last tick.
   *
   * @param action its future tells whether it has succeeded
   */
  void maybeStart(Supplier<CompletableFuture<Boolean>> action) {
    if (!isRunning && !hasFailed) {
      var _ =
          action
              .get()
              .whenCompleteAsync((isDone, failure) -> finish(failure == null && isDone), lane);
      isRunning = true;
    }
  }

  private void finish(boolean hasSucceeded) {
    isRunning = false;
    hasFailed = !hasSucceeded;
    if (hasSucceeded) {
      onSuccess.run();
    }
  }

  void onTick() {
    hasFailed = false;
  }
}
