package io.balsa.spring;

import io.balsa.raft.server.RaftServer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Notes the failure of a server, which only a restart ends. Needs no Actuator. Thread-safe; no method blocks. */
final class RaftHealth {
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /**
   * Calls the listener when the server fails, or has already failed. A stopped replica doesn't count, because a restart would
   * interrupt all groups.
   */
  void onFailure(RaftServer server, Consumer<Throwable> listener) {
    var _ = server.stopped().handle((closed, cause) -> cause != null && failure.complete(cause));
    var _ = failure.thenAccept(listener);
  }

  Optional<Throwable> failure() {
    return failure.isDone() ? Optional.of(failure.join()) : Optional.empty();
  }
}
