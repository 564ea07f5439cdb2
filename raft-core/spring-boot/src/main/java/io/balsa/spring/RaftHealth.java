package io.balsa.spring;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.RaftServer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The health of a server, independent of the version of Spring Boot. Thread-safe; no method blocks. */
final class RaftHealth {
  /** The first failure of the server or of a replica, which only a restart ends. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /** The first replica that needs another version of the application. A restart would only interrupt the other groups. */
  private final CompletableFuture<Throwable> outdated = new CompletableFuture<>();

  /** @param status {@code UP}, {@code OUT_OF_SERVICE} while the server isn't ready, or {@code DOWN} after a failure */
  record Report(String status, Map<String, String> details) {}

  /** Ignores damage, because the server repairs such a replica while it runs. */
  void watch(String group, RaftNode<?> replica) {
    replica.onFailure(
        cause -> {
          if (DataCorruptionException.findIn(cause).isEmpty()) {
            (cause.getCause() instanceof InvalidConfigException ? outdated : failure)
                .complete(
                    new IllegalStateException(
                        "the replica of " + group + " has stopped: " + cause.getMessage(), cause));
          }
        });
  }

  /** Also watches the server itself. Calls the listener at the first failure, even if that is in the past. */
  void onFailure(RaftServer server, Consumer<Throwable> listener) {
    var unused =
        server.stopped().handle((closed, cause) -> cause != null && failure.complete(cause));
    var unusedToo = failure.thenAccept(listener);
  }

  Report check(RaftServer server) {
    CompletableFuture<Throwable> worst = failure.isDone() ? failure : outdated;
    if (worst.isDone()) {
      return new Report("DOWN", Map.of("error", String.valueOf(worst.join().getMessage())));
    }
    return server
        .whyNotReady()
        .map(reason -> new Report("OUT_OF_SERVICE", Map.of("reason", reason)))
        .orElse(new Report("UP", Map.of()));
  }
}
