package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeId;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the replicas on a rolled-back disk out of elections until they have caught up (decision 85). One group's leader has proved
 * the rollback, and the others may lack acknowledged entries too. A restart ends all abstentions. Any thread may ask.
 */
final class Abstentions {
  private static final Logger log = LoggerFactory.getLogger(Abstentions.class);

  private final Map<Long, Replica> suspects = new ConcurrentHashMap<>();
  private final NodeId self;
  private boolean isRolledBack;

  Abstentions(NodeId self) {
    this.self = self;
  }

  /** Called on the lane of the {@link HostAgent}, with all open replicas. */
  void update(Collection<Replica> replicas) {
    if (!isRolledBack && replicas.stream().anyMatch(Abstentions::provesRollback)) {
      isRolledBack = true;
      log.warn(
          "{}: its disk was rolled back; its replicas take no part in elections until they have caught up",
          self);
      replicas.forEach(replica -> suspects.put(replica.id().value(), replica));
    }
    suspects.values().removeIf(replica -> !replica.isRunning() || isCurrent(replica));
  }

  /** A replica that was outvoted proves nothing, because its disk may be the only intact one. */
  private static boolean provesRollback(Replica replica) {
    return replica.damage().orElse(null) instanceof DataCorruptionException.RolledBack;
  }

  /** A witness can't read. With an entry of its leader's term, it has all that earlier leaders have committed. */
  private static boolean isCurrent(Replica replica) {
    NodeStatus status = replica.status();
    return replica.node().isPresent()
        ? replica.hasCaughtUp()
        : status.leader().isPresent() && status.lastTerm() == status.term();
  }

  boolean isEmpty() {
    return suspects.isEmpty();
  }

  boolean contains(long group) {
    return suspects.containsKey(group);
  }

  /** Returns whether an incoming message would let an abstaining replica vote, or be elected. */
  boolean blocks(GroupMessage received) {
    Message message = received.message();
    return contains(received.group().value())
        && (message instanceof Message.PreVoteRequest
            || message instanceof Message.PreVoteResponse
            || message instanceof Message.VoteRequest
            || message instanceof Message.VoteResponse
            || message instanceof Message.TimeoutNow);
  }
}
