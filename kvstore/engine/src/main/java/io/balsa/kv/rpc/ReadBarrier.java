package io.balsa.kv.rpc;

import io.balsa.kv.api.KvException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps a member from refusing a request because its state is out of date. Another member may have acknowledged the change that
 * permits the request, such as a new role or the end of an alarm (decision 38). Thread-safe; no method blocks.
 */
@FunctionalInterface
public interface ReadBarrier {
  /** Completes when this member has applied all changes that were acknowledged before this call. */
  CompletableFuture<Void> pass();

  /**
   * Admits a request at once if this member's state has no objection. Otherwise passes the barrier, and then decides.
   *
   * @param objection throws a {@link KvException} if the request might be refused
   * @param decision runs only after an objection; throws or fails to refuse the request
   */
  default CompletableFuture<Void> admit(
      Runnable objection, Supplier<CompletableFuture<Void>> decision) {
    try {
      objection.run();
      return CompletableFuture.completedFuture(null);
    } catch (KvException mayBeStale) {
      return pass().thenCompose(passed -> decision.get());
    }
  }

  /** Like {@link #admit}, for a request that a later step decides in any case. */
  default CompletableFuture<Void> passIfRefused(Runnable objection) {
    return admit(objection, () -> CompletableFuture.completedFuture(null));
  }
}
