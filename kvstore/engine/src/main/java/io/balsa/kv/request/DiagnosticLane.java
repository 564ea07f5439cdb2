package io.balsa.kv.request;

import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Builds reports that may wait for the disk or for a lock of the store, one at a time. If they hang, no thread that serves
 * calls or peers hangs with them, and their queue stays bounded. Thread-safe; never blocks.
 */
public final class DiagnosticLane {
  private static final int WAITING_MAX = 1_000;

  private final RaftRuntime.Lane lane;

  public DiagnosticLane(RaftRuntime runtime, String name) {
    this.lane = runtime.lane(name);
  }

  /** Builds a report on this object's executor, where the future also completes. Fails with TOO_MANY_REQUESTS if the queue is full. */
  public <T> CompletableFuture<T> run(Supplier<T> report) {
    return lane.waiting() < WAITING_MAX
        ? CompletableFuture.supplyAsync(report, lane)
        : CompletableFuture.failedFuture(new LimitException(Reason.TOO_MANY_ADMIN_CALLS));
  }
}
