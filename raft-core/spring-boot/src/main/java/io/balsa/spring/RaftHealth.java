package io.balsa.spring;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;

/**
 * The health of a node, independent of the version of Spring Boot.
 *
 * @param status {@code UP}; {@code OUT_OF_SERVICE} if the node knows no leader, so that neither writes nor linearizable
 *     reads succeed, or is still joining; or {@code DOWN} if the node has stopped
 */
record RaftHealth(String status, Map<String, Object> details) {

  static RaftHealth of(RaftNode<?> node) {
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
    boolean hasJoined =
        status.membership().contains(status.self())
            && !status.membership().promotable().contains(status.self());
    return new RaftHealth(
        status.leader().isPresent() && hasJoined ? "UP" : "OUT_OF_SERVICE", details);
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
