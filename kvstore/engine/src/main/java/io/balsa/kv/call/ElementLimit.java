package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemoryPlan;

/**
 * Limits the elements of a request's repeated fields at all depths together, because every member decodes a command as a
 * whole. Nesting multiplies etcd's limit for the operations of a transaction. Immutable.
 *
 * @param txnOpsMax the limit for each of a transaction's three lists
 */
public record ElementLimit(MemoryPlan plan, int txnOpsMax) {
  /** A member with the smallest heap can apply a transaction with this many operations. */
  private static final int ALWAYS_ALLOWED = 10_000;

  // The heap that a member needs for each further element. A command then takes about a quarter of
  // it.
  private static final int HEAP_BYTES_PER_OPERATION = 2 << 10;
  private static final int HEAP_BYTES_PER_EVENT = 1 << 10;

  /** @throws KvException if a request of this RPC may not have so many elements */
  public void check(Rpc rpc, int elements) {
    if (elements > ALWAYS_ALLOWED && elements > raisedLimit(rpc)) {
      throw (rpc == Rpc.TXN ? KvError.TOO_MANY_OPS : KvError.REQUEST_TOO_LARGE).exception();
    }
  }

  private long raisedLimit(Rpc rpc) {
    return switch (rpc) {
      case TXN -> Math.min(3L * txnOpsMax, plan.heapBytes() / HEAP_BYTES_PER_OPERATION);
      case FOLLOW -> plan.heapBytes() / HEAP_BYTES_PER_EVENT;
      default -> 0;
    };
  }
}
