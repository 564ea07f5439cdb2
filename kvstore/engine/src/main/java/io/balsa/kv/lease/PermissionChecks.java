package io.balsa.kv.lease;

import io.balsa.kv.api.KvException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Runs the permission checks of lease renewals, which read the leader's state for the clients of all members. A check that waits
 * too long for a read thread is repeated on the apply thread. If it hangs there too, the leader counts as stalled, and transfers
 * its leadership (decision 72). Thread-safe; never blocks.
 */
final class PermissionChecks {
  private static final int OVERDUE_TICKS = 3;

  private final Executor readThreads;
  private final Function<Runnable, CompletableFuture<?>> applyThread;

  /** The unfinished checks that aren't overdue yet, oldest first. */
  private final Set<Check> recent = Collections.synchronizedSet(new LinkedHashSet<>());

  private final AtomicLong ticks = new AtomicLong();

  /** Whether a check has waited too long for a read thread, and no check has started in time since. */
  private volatile boolean areReadsLate;

  private record Check(Runnable body, CompletableFuture<Void> result, long dueTick)
      implements Runnable {
    @Override
    public void run() {
      try {
        if (!result.isDone()) {
          body.run();
          result.complete(null);
        }
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      }
    }
  }

  /** @param applyThread returns a future that fails if the task isn't run in time */
  PermissionChecks(Executor readThreads, Function<Runnable, CompletableFuture<?>> applyThread) {
    this.readThreads = readThreads;
    this.applyThread = applyThread;
  }

  /** Runs a check, possibly twice. The future fails with the check's exception. */
  CompletableFuture<Void> run(Runnable body) {
    Check check = new Check(body, new CompletableFuture<>(), ticks.get() + OVERDUE_TICKS);
    try {
      readThreads.execute(() -> {
        areReadsLate = ticks.get() >= check.dueTick();
        check.run();
      });
      recent.add(check);
      var _ = check.result().whenComplete((done, failure) -> recent.remove(check));
      if (areReadsLate) {
        // Don't wait until this check is overdue too. With a delay for each check, a stream
        // couldn't renew many leases in time.
        var _ = applyThread.apply(check);
      }
    } catch (KvException refused) {
      var _ =
          applyThread
              .apply(check)
              .whenComplete((done, failure) -> check.result().completeExceptionally(refused));
    }
    return check.result();
  }

  /** Must be called on one thread, every {@link LeaseConfig#tick}. */
  void tick() {
    long now = ticks.incrementAndGet();
    for (Check check : List.copyOf(recent)) {
      if (check.dueTick() <= now && recent.remove(check)) {
        areReadsLate = true;
        var _ = applyThread.apply(check);
      }
    }
  }
}
