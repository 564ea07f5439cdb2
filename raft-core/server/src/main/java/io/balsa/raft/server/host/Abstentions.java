package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Metadata;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the replicas on a rolled-back disk out of elections until they have caught up (decision 85). Once the leader of one group
 * has proved the rollback, the host's other replicas may lack acknowledged entries too. A restart ends these abstentions. Any
 * thread may query them.
 *
 * <p>A host is <i>split off</i> if other hosts have shown its metadata replica a conflicting history. It then takes no part in
 * any other group. In that history, a group may have entirely different voters, so no replica would notice that two copies of the
 * group serve.
 */
final class Abstentions {
  private static final Logger log = LoggerFactory.getLogger(Abstentions.class);

  /** The number of election timeouts without a leader after which a conflict between histories of the metadata counts as lasting. */
  private static final int SPLIT_TIMEOUTS = 4;

  private final Map<Long, Replica> suspects = new ConcurrentHashMap<>();
  private final NodeId self;
  private boolean isRolledBack;
  private volatile boolean isSplitOff;

  Abstentions(NodeId self) {
    this.self = self;
  }

  /**
   * Starts the abstentions if a replica proves a rollback, and ends them for replicas that have caught up. Called on the lane of
   * the {@link HostAgent}, with all open replicas.
   */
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

  /**
   * Updates whether this host is split off. That begins when its metadata replica {@linkplain Replica#hasYielded has yielded} and
   * has long had no leader. It ends when the replica accepts a leader's entries, not at a mere heartbeat. Called on the lane of the
   * {@link HostAgent}.
   */
  void updateSplit(@Nullable Replica metadata, long now, long electionNanos) {
    boolean wasSplitOff = isSplitOff;
    isSplitOff =
        metadata != null
            && metadata.hasYielded()
            && (wasSplitOff
                || (metadata.status().leader().isEmpty()
                    && now - metadata.leaderSeenAt().get() > SPLIT_TIMEOUTS * electionNanos));
    if (isSplitOff && !wasSplitOff) {
      log.error(
          "{}: other hosts have another history of the metadata; its replicas take no part in their groups until its replica of the metadata accepts entries from a leader. See the cluster's status",
          self);
    }
  }

  /**
   * Returns whether the replica's damage proves that the disk was rolled back. Merely being outvoted proves nothing, because this
   * disk may be the only intact one.
   */
  private static boolean provesRollback(Replica replica) {
    return replica.damage().orElse(null) instanceof DataCorruptionException.RolledBack;
  }

  /**
   * Returns whether the replica has caught up. A witness has no read barrier, so it counts once it has an entry of its leader's
   * term, and thus all that earlier leaders have committed.
   */
  private static boolean isCurrent(Replica replica) {
    NodeStatus status = replica.status();
    return replica.node().isPresent()
        ? replica.hasCaughtUp()
        : status.leader().isPresent() && status.lastTerm() == status.term();
  }

  boolean isSplitOff() {
    return isSplitOff;
  }

  boolean isEmpty() {
    return suspects.isEmpty() && !isSplitOff;
  }

  boolean contains(long group) {
    return suspects.containsKey(group);
  }

  /**
   * Returns whether an incoming message must be dropped: it would let an abstaining replica vote or be elected, or let a
   * split-off host take part in a group.
   */
  boolean blocks(GroupMessage received) {
    Message message = received.message();
    if (isSplitOff
        && received.group().value() != Metadata.GROUP
        && !received.group().equals(GroupId.HOST)) {
      return true;
    }
    return contains(received.group().value())
        && (message instanceof Message.PreVoteRequest
            || message instanceof Message.PreVoteResponse
            || message instanceof Message.VoteRequest
            || message instanceof Message.VoteResponse
            || message instanceof Message.TimeoutNow);
  }
}
