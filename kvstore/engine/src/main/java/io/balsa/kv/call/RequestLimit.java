package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemoryPlan;
import java.util.function.LongSupplier;

/**
 * Limits a request to what the smallest member can apply. The elements of its repeated fields count at all depths together, because
 * every member decodes a command as a whole, and nesting multiplies etcd's limit for the operations of a transaction. Thread-safe.
 *
 * @param commandBytesMax the size of the largest command that the smallest member can hold
 * @param decodedCommandBytesMax the heap that the smallest member has for one decoded command
 * @param txnOpsMax the limit for each of a transaction's three lists
 */
public record RequestLimit(
    LongSupplier commandBytesMax, LongSupplier decodedCommandBytesMax, int txnOpsMax) {
  /**
   * The number of elements that any request may have. Even a member with the smallest heap can apply a transaction with this many
   * operations.
   */
  private static final int ALWAYS_ALLOWED = 10_000;

  // The heap that an element takes while its command is applied.
  private static final int OPERATION_BYTES = 512;
  private static final int EVENT_BYTES = 256;

  /** @throws KvException if a request may not have this size */
  public void checkSize(int bytes) {
    if (bytes > MemoryPlan.DEFAULT.commandBytes() && bytes > commandBytesMax.getAsLong()) {
      throw KvError.REQUEST_TOO_LARGE.exception();
    }
  }

  /** @throws KvException if a request of this RPC may not have so many elements */
  public void checkElements(Rpc rpc, int elements) {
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
