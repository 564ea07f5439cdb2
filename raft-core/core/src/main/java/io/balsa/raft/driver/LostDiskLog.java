package io.balsa.raft.driver;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.CoreStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns on the leader if a voter has lost its data. The voter's process is running and reachable, so nothing else on the
 * leader shows that the group tolerates one failure fewer. Used only on the event loop.
 */
final class LostDiskLog {
  private static final Logger log = LoggerFactory.getLogger(LostDiskLog.class);
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final GroupContext<?> context;

  /** The time of the last warning about each of the current voters. */
  private final Map<NodeId, Long> warnedAt = new HashMap<>();

  LostDiskLog(GroupContext<?> context) {
    this.context = context;
  }

  /** Handles the request of a node with a blank disk to be admitted. */
  void onBlankNode(NodeId node, CoreStatus status, long nowNanos) {
    RaftConfig config = context.host().config();
    var voters = status.membership().membership().voters();
    boolean needsOperator =
        status.role() == Role.LEADER
            && voters.contains(node)
            && config.bootstrapQuorum() != BootstrapQuorum.MAJORITY; // or the leader readmits it
    warnedAt
        .entrySet()
        .removeIf(at -> !voters.contains(at.getKey()) || nowNanos - at.getValue() >= REPEAT_NANOS);
    if (needsOperator && warnedAt.putIfAbsent(node, nowNanos) == null) {
      log.warn(
          "{}/{}: the voter {} has lost its data, and neither votes nor stores entries. Start it"
              + " with its old data, or remove it from the group and add it again. Until then, it"
              + " counts as failed",
          status.self(),
          context.group(),
          node);
    }
  }
}
