package io.balsa.kv.server.grpc;

import static io.balsa.kv.model.MemoryPlan.CALL_BYTES;

import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.server.port.ClientLimits;
import io.netty.util.concurrent.EventExecutor;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The open gRPC calls of all connections. Regularly checks whether calls with large messages make progress. Thread-safe.
 */
final class OpenCalls {
  private final ClientLimits limits;
  private final Set<CallGuard> connections = ConcurrentHashMap.newKeySet();

  OpenCalls(ClientLimits limits) {
    this.limits = limits;
  }

  /** Takes the memory for a call, which the caller must {@link #release}. Returns false if the call must be refused. */
  boolean tryTake(CallGuard asking) {
    return limits.calls().tryTake(CALL_BYTES) || takeFromAnonymous(asking);
  }

  void release() {
    limits.calls().release(CALL_BYTES);
  }

  /**
   * Closes the anonymous connection with the most calls, unless it has fewer than the anonymous connection that asks.
   * Returns whether the new call may start.
   */
  private boolean takeFromAnonymous(CallGuard asking) {
    if (!limits.connections().requiresUsers()) {
      return false;
    }
    CallGuard busiest = null;
    int most = Math.max(1, asking.anonymousCalls() - 1); // A single call would free nothing.
    for (CallGuard other : connections) {
      int calls = other.anonymousCalls();
      if (other != asking && calls > most) {
        busiest = other;
        most = calls;
      }
    }
    if (busiest == null || !connections.remove(busiest)) {
      return false;
    }
    limits
        .memory()
        .rejections()
        .add(Reason.TOO_MANY_CALLS, () -> "closed a connection without a user");
    limits.calls().takeInAdvance(CALL_BYTES);
    busiest.abort();
    return true;
  }

  void addConnection(CallGuard connection) {
    connections.add(connection);
  }

  void removeConnection(CallGuard connection) {
    connections.remove(connection);
  }

  /** Starts the checks. A single timer serves all connections, and does nothing unless clients use much memory. */
  void startChecks(EventExecutor timer) {
    long nanos = limits.progressInterval().toNanos();
    var _ = timer.scheduleWithFixedDelay(this::checkProgress, nanos, nanos, TimeUnit.NANOSECONDS);
  }

  private void checkProgress() {
    ClientMemory memory = limits.memory();
    if (memory.requests().used() > 0 || memory.responses().used() > 0) {
      connections.forEach(CallGuard::checkProgress);
    }
  }
}
