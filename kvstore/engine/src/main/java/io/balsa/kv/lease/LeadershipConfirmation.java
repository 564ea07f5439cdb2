package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.request.Replica;
import io.balsa.raft.NodeStatus;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Confirms that this member still leads (ReadIndex, thesis §6.4). Only one heartbeat round runs at a time, and all
 * waiting requests share it. A request that arrives during a round waits for the next round, because a round only
 * proves that this member led when the round started. Thread-safe; never blocks.
 */
final class LeadershipConfirmation {
  /*
   * A read barrier also succeeds on a follower, because the follower asks the leader for the read
   * index. The member's own status is therefore checked before and after the barrier. If the member
   * led the same term both times, it led throughout: a member that steps down can't become the
   * leader of the same term again.
   */
  private final Replica replica;

  // The following fields are guarded by `this`.
  private @Nullable CompletableFuture<Long> nextRound;
  private boolean isRunning;

  LeadershipConfirmation(Replica replica) {
    this.replica = replica;
  }

  /**
   * Completes with this member's term after confirming that this member led at some time after the call. When the
   * future completes, this member has applied all entries that were committed at the time of the call. Fails with
   * {@link KvError#NOT_LEADER} or {@link KvError#LEADER_CHANGED}.
   */
  CompletableFuture<Long> confirm() {
    if (!replica.status().isLeader()) {
      // A follower's rounds end at once, so one thread would recurse for as long as others add
      // requests.
      return CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
    }
    CompletableFuture<Long> confirmation;
    synchronized (this) {
      if (nextRound == null) {
        nextRound = new CompletableFuture<>();
      }
      confirmation = nextRound;
      if (isRunning) {
        return confirmation;
      }
      isRunning = true;
    }
    startRound();
    return confirmation;
  }

  private void startRound() {
    CompletableFuture<Long> round;
    synchronized (this) {
      if (nextRound == null) {
        isRunning = false;
        return;
      }
      round = nextRound;
      nextRound = null;
    }
    NodeStatus before = replica.status();
    if (!before.isLeader()) {
      round.completeExceptionally(KvError.NOT_LEADER.exception());
      startRound();
      return;
    }
    var unused =
        replica
            .readBarrier()
            .whenComplete(
                (index, failure) -> {
                  NodeStatus after = replica.status();
                  if (failure == null && after.isLeader() && after.term() == before.term()) {
                    round.complete(before.term());
                  } else {
                    round.completeExceptionally(KvError.LEADER_CHANGED.exception());
                  }
                  startRound();
                });
  }
}
