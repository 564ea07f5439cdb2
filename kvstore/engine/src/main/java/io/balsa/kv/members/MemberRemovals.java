package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.MemberRemoved;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on committed removals: disconnects the removed members, clears their alarms, and detects the removal of this
 * member. Every action can be repeated. Thread-safe; no method blocks.
 */
final class MemberRemovals {
  private static final Logger log = LoggerFactory.getLogger(MemberRemovals.class);

  /** How long a removed member keeps running, so that it can respond to its clients' last calls. */
  private static final Duration STOP_DELAY = Duration.ofMillis(500);

  /** How long a removed member stays a peer, so that it learns of its removal and can transfer its leadership. */
  private static final int GRACE_ELECTION_TIMEOUTS = 3;

  private final MemberContext context;
  private final ClusterMembers members;
  private final PeerNetwork network;
  private final CompletableFuture<Void> removed = new CompletableFuture<>();
  private final AtomicBoolean isReported = new AtomicBoolean();
  private final AtomicBoolean isSweeping = new AtomicBoolean();

  MemberRemovals(MemberContext context, ClusterMembers members, PeerNetwork network) {
    this.context = context;
    this.members = members;
    this.network = network;
  }

  /**
   * Completes shortly after this member has learned of its removal. The remaining voters then hold all data. If the member
   * stops earlier, it learns of the removal again after its next start, like one that was removed while it was down.
   */
  CompletableFuture<Void> removed() {
    return removed;
  }

  void onStatus(NodeStatus status) {
    MemberList list = members.committed();
    if (list.removed().isEmpty()) {
      return;
    }
    if (list.wasRemoved(context.self()) && !status.isLeader()) {
      stopSoon();
    }
    Duration grace = context.electionTimeout().multipliedBy(GRACE_ELECTION_TIMEOUTS);
    context
        .timers()
        .schedule(grace, () -> list.removed().forEach(id -> network.remove(id.toNodeId())));
    if (status.isLeader()) {
      var _ = context.router().readBarrier().thenRun(this::clearAlarms);
      if (!isSweeping.getAndSet(true)) {
        context.timers().repeat(context.electionTimeout(), this::clearAlarms);
      }
    }
  }

  /** Handles a peer's report that this member was removed. This member's own log may never contain the removal. */
  void onReported(NodeId reporter) {
    if (!isReported.getAndSet(true)) {
      log.warn("this member was removed from the cluster, according to {}; stopping", reporter);
      stopSoon();
    }
  }

  private void stopSoon() {
    context.timers().schedule(STOP_DELAY, () -> removed.complete(null));
  }

  /**
   * On the leader, clears the alarms of removed members, which can't do that themselves. Called repeatedly, because a member's
   * last alarm can follow its removal in the log.
   */
  private void clearAlarms() {
    for (Alarm alarm : context.state().alarms().active()) {
      if (context.node().status().isLeader()
          && members.committed().wasRemoved(new MemberId(alarm.memberId()))) {
        var _ =
            context
                .router()
                .propose(
                    KvCommand.newBuilder()
                        .setMemberRemoved(MemberRemoved.newBuilder().setId(alarm.memberId())));
      }
    }
  }
}
