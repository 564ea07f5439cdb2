package io.balsa.spring;

import io.balsa.raft.server.RaftServer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The health of a server, independent of the version of Spring Boot. Thread-safe; no method blocks. */
final class RaftHealth {
  /** The failure of the server, which only a restart ends. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /** @param status {@code UP}, {@code OUT_OF_SERVICE} while the server isn't ready, or {@code DOWN} after a failure */
  record Report(String status, Map<String, Object> details) {}

  /**
   * Calls the listener when the server fails, or has already failed. A stopped replica doesn't count, because a restart would
   * interrupt all groups.
   */
  void onFailure(RaftServer server, Consumer<Throwable> listener) {
    var unused =
        server.stopped().handle((closed, cause) -> cause != null && failure.complete(cause));
    var unusedToo = failure.thenAccept(listener);
  }

  Report check(RaftServer server) {
    if (failure.isDone()) {
      return new Report("DOWN", Map.of("error", String.valueOf(failure.join().getMessage())));
    }
    Map<String, String> groups = server.unhealthyGroups();
    return server
        .whyNotReady()
        .map(reason ->
            new Report("OUT_OF_SERVICE", Map.of("reason", reason, "unhealthyGroups", groups)))
        .orElse(new Report("UP", Map.of("unhealthyGroups", groups)));
  }
}
