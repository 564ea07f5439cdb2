package io.balsa.spring;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * The health of a node, independent of the version of Spring Boot.
 *
 * @param status {@code UP}; {@code OUT_OF_SERVICE} if the node knows no leader, so that neither writes nor linearizable
 *     reads succeed, or is still joining or catching up after its start; or {@code DOWN} if the node has stopped
 */
record RaftHealth(String status, Map<String, Object> details) {

  /** Until a node has caught up once, its membership may be an old one, in which it was a voter. */
  static Supplier<RaftHealth> of(RaftNode<?> node) {
    AtomicBoolean hasCaughtUp = new AtomicBoolean();
    return () -> {
      if (!hasCaughtUp.get()) {
        node.readBarrier()
            .thenRun(() -> hasCaughtUp.set(true))
            .exceptionally(failure -> null)
            .completeOnTimeout(null, 250, TimeUnit.MILLISECONDS)
            .join();
      }
      return of(node, hasCaughtUp.get());
    };
  }

  private static RaftHealth of(RaftNode<?> node, boolean hasCaughtUp) {
    NodeStatus status = node.status();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("node", status.self().toString());
    details.put("role", status.role().toString());
    status.leader().ifPresent(leader -> details.put("leader", leader.toString()));
    details.put("term", status.term());
    details.put("commitIndex", status.commitIndex());
    details.put("appliedIndex", status.appliedIndex());
    if (node.stopped().isDone()) {
      details.put("error", reason(node));
      return new RaftHealth("DOWN", details);
    }
    if (status.leader().isEmpty()) {
      details.put(
          "reason",
          "no leader is known: check that a majority of the voters runs and is reachable; a new group needs all of them");
    } else if (!status.membership().contains(status.self())) {
      details.put("reason", "waiting to be added to the group");
    } else if (!hasCaughtUp) {
      details.put("reason", "catching up after the start");
    } else if (status.membership().promotable().contains(status.self())) {
      details.put("reason", "waiting to become a voter");
    }
    return new RaftHealth(details.containsKey("reason") ? "OUT_OF_SERVICE" : "UP", details);
  }

  private static String reason(RaftNode<?> node) {
    try {
      node.stopped().join();
      return "the node was closed";
    } catch (CompletionException e) {
      return String.valueOf(e.getCause());
    }
  }
}
