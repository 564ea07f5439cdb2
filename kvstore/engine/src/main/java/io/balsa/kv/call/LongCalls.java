package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Ends the streams and waiting calls whose clients have lost their access. They would otherwise keep their snapshots and their
 * places in the queues of locks until their next response (decision 35). Thread-safe; doesn't block.
 */
public final class LongCalls {
  private final Lane lane;
  private final Set<DispatchedCall> open = Collections.synchronizedSet(new LinkedHashSet<>());
  private final AtomicBoolean isCheckDue = new AtomicBoolean();

  public LongCalls(Lane lane) {
    this.lane = lane;
  }

  /** Must precede the checks of the call, so that it misses no change. */
  void add(DispatchedCall call) {
    open.add(call);
    call.onEnd(() -> open.remove(call));
  }

  /** Checks all calls again, on the lane. Changes that follow each other closely share one check. */
  public void onAuthChanged() {
    if (!open.isEmpty() && isCheckDue.compareAndSet(false, true)) {
      var _ = lane.tryExecute(this::checkAll);
    }
  }

  private void checkAll() {
    isCheckDue.set(false);
    List.copyOf(open).forEach(DispatchedCall::checkAccess);
  }

  /** Ends the calls whose token matches. They send no response after this method has returned. */
  public void onLogout(Predicate<String> isEnded) {
    for (DispatchedCall call : List.copyOf(open)) {
      String token = call.credentials().token();
      if (token != null && isEnded.test(token)) {
        call.fail(KvError.INVALID_AUTH_TOKEN.exception());
      }
    }
  }
}
