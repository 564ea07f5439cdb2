package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import java.util.function.LongSupplier;

/**
 * Limits the elements of a request's repeated fields at all depths together, because every member decodes a command as a
 * whole. Nesting multiplies etcd's limit for the operations of a transaction. Thread-safe.
 *
 * @param decodedCommandBytesMax the heap that the smallest member has for one decoded command
 * @param txnOpsMax the limit for each of a transaction's three lists
 */
public record ElementLimit(LongSupplier decodedCommandBytesMax, int txnOpsMax) {
  /** A member with the smallest heap can apply a transaction with this many operations. */
  private static final int ALWAYS_ALLOWED = 10_000;

  // The heap that an element takes while its command is applied.
  private static final int OPERATION_BYTES = 512;
  private static final int EVENT_BYTES = 256;

  /** @throws KvException if a request of this RPC may not have so many elements */
  public void check(Rpc rpc, int elements) {
    if (elements > ALWAYS_ALLOWED && elements > raisedLimit(rpc)) {
      throw (rpc == Rpc.TXN ? KvError.TOO_MANY_OPS : KvError.REQUEST_TOO_LARGE).exception();
    }
  }

  private long raisedLimit(Rpc rpc) {
    return switch (rpc) {
      case TXN -> Math.min(3L * txnOpsMax, decodedCommandBytesMax.getAsLong() / OPERATION_BYTES);
      case FOLLOW -> decodedCommandBytesMax.getAsLong() / EVENT_BYTES;
      default -> 0;
    };
  }
}
