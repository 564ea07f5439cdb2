package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.request.Replica;
import io.balsa.raft.NodeStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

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

  /** The requests in the order of their arrival, each with the number of its round. Guarded by `this`, like the next two fields. */
  private final Map<CompletableFuture<Long>, Long> waiting = new LinkedHashMap<>();

  private long nextRound;
  private boolean isRunning;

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
    if (!replica.status().isLeader()) {
      // A follower's rounds end at once, so one thread would recurse for as long as others add
      // requests.
      return CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
    }
    CompletableFuture<Long> confirmation = new CompletableFuture<>();
    var unused = confirmation.whenComplete((term, failure) -> forget(confirmation));
    synchronized (this) {
      waiting.put(confirmation, nextRound);
      if (isRunning) {
        return confirmation;
      }
      isRunning = true;
    }
    startRound();
    return confirmation;
  }

  private synchronized void forget(CompletableFuture<Long> confirmation) {
    waiting.remove(confirmation);
  }

  private void startRound() {
    long round;
    synchronized (this) {
      isRunning = !waiting.isEmpty();
      if (!isRunning) {
        return;
      }
      round = nextRound++;
    }
    NodeStatus before = replica.status();
    if (!before.isLeader()) {
      failRound(round, KvError.NOT_LEADER.exception());
      return;
    }
    var unused =
        replica
            .readBarrier()
            .whenComplete(
                (index, failure) -> {
                  NodeStatus after = replica.status();
                  if (failure == null && after.isLeader() && after.term() == before.term()) {
                    endRound(round, request -> request.complete(before.term()));
                  } else {
                    failRound(round, KvError.LEADER_CHANGED.exception());
                  }
                });
  }

  private void failRound(long round, RuntimeException failure) {
    endRound(round, request -> request.completeExceptionally(failure));
  }

  private void endRound(long round, Consumer<CompletableFuture<Long>> answer) {
    List<CompletableFuture<Long>> requests;
    synchronized (this) {
      requests =
          waiting.entrySet().stream()
              .takeWhile(request -> request.getValue() <= round)
              .map(Map.Entry::getKey)
              .toList();
    }
    requests.forEach(answer);
    startRound();
  }
}
