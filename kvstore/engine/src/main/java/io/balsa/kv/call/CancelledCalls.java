package io.balsa.kv.call;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the calls that have ended without a response. Their work can go on waiting for a leader or for the state machine,
 * where the limit of open calls doesn't see it. Such a call therefore counts until a read barrier that began after its end
 * has passed or failed, which takes one round trip on a healthy member. At the limit, new calls wait before their request is
 * read, so that cancelling them leaves nothing behind (decision 37). Thread-safe; no method blocks.
 */
public final class CancelledCalls {
  private final long oneRpcMax;
  private final long allRpcsMax;
  private final Supplier<CompletableFuture<Void>> readBarrier;

  // Guarded by this.
  private final Map<Rpc, Integer> counts = new EnumMap<>(Rpc.class);
  private final Map<Rpc, Map<DispatchedCall, Runnable>> waiting = new EnumMap<>(Rpc.class);

  /** Written while holding the lock. */
  private volatile int total;

  /**
   * @param openCallsMax the limit of open calls. All of them can be cancelled at once, so the total limit is twice as high, and
   *     one RPC alone can't reach it
   */
  public CancelledCalls(int openCallsMax, Supplier<CompletableFuture<Void>> readBarrier) {
    this.oneRpcMax = Math.max(1, openCallsMax / 2);
    this.allRpcsMax = 2L * openCallsMax;
    this.readBarrier = readBarrier;
  }

  /** Starts a new call as soon as the number of cancelled calls is below the limits. */
  void admit(DispatchedCall call, Runnable start) {
    if (total > 0 && !call.rpc().has(Rpc.Trait.STATELESS) && tryHold(call, start)) {
      call.onEnd(() -> forget(call));
    } else {
      start.run();
    }
  }

  private synchronized boolean tryHold(DispatchedCall call, Runnable start) {
    if (hasRoom(call.rpc())) {
      return false;
    }
    waiting.computeIfAbsent(call.rpc(), rpc -> new LinkedHashMap<>()).put(call, start);
    return true;
  }

  /**
   * Returns whether a new call of this RPC may start. Cancelled calls of other RPCs never delay lease renewals, which can
   * overtake a long command, or Status and SetLimit, which an operator needs to find and stop a flood.
   */
  private boolean hasRoom(Rpc rpc) {
    boolean isUrgent = rpc.has(Rpc.Trait.RENEWAL) || rpc == Rpc.STATUS || rpc == Rpc.SET_LIMIT;
    return (isUrgent || total < allRpcsMax) && counts.getOrDefault(rpc, 0) < oneRpcMax;
  }

  private synchronized void forget(DispatchedCall call) {
    Map<DispatchedCall, Runnable> calls = waiting.get(call.rpc());
    if (calls != null) {
      calls.remove(call);
    }
  }

  /** Counts a call that has ended without a response. The future completes when it no longer counts. */
  CompletableFuture<Void> add(Rpc rpc) {
    count(rpc, 1);
    return readBarrier
        .get()
        .exceptionally(failure -> null)
        .thenRun(() -> {
          count(rpc, -1);
          takeAdmitted().forEach(Runnable::run);
        });
  }

  private synchronized void count(Rpc rpc, int change) {
    counts.merge(rpc, change, Integer::sum);
    total = counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  private synchronized List<Runnable> takeAdmitted() {
    List<Runnable> starts = new ArrayList<>();
    waiting.forEach((rpc, calls) -> {
      if (hasRoom(rpc)) {
        calls.forEach((call, start) -> starts.add(() -> call.run(start)));
        calls.clear();
      }
    });
    return starts;
  }
}
