package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.request.Replica;
import io.balsa.kv.rpc.SharedRounds;
import io.balsa.raft.NodeStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Confirms that this member still leads (ReadIndex, thesis §6.4). All waiting requests share a heartbeat round. Thread-safe; never blocks.
 */
final class LeadershipConfirmation {
  /*
   * A read barrier also succeeds on a follower, because the follower asks the leader for the read
   * index. The member's own status is therefore checked before and after the barrier. If the member
   * led the same term both times, it led throughout: a member that steps down can't become the
   * leader of the same term again.
   */
  private final Replica replica;

  private final SharedRounds<Long> rounds = new SharedRounds<>(this::runRound);

  LeadershipConfirmation(Replica replica) {
    this.replica = replica;
  }

  /**
   * Completes with this member's term after confirming that this member led at some time after the call. When the
   * future completes, this member has applied all entries that were committed at the time of the call. Fails with
   * {@link KvError#NOT_LEADER} or {@link KvError#LEADER_CHANGED}. Cancelling the future frees its memory at once,
   * whereas a round lasts for seconds during a long command.
   */
  CompletableFuture<Long> confirm() {
    return replica.status().isLeader()
        ? rounds.next()
        : CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
  }

  private CompletableFuture<Long> runRound() {
    NodeStatus before = replica.status();
    if (!before.isLeader()) {
      return CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
    }
    return replica
        .readBarrier()
        .handle((index, failure) -> {
          NodeStatus after = replica.status();
          if (failure == null && after.isLeader() && after.term() == before.term()) {
            return before.term();
          }
          throw KvError.LEADER_CHANGED.exception();
        });
  }
}
