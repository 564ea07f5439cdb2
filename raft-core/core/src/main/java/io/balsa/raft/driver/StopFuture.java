package io.balsa.raft.driver;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The future that completes when a group has stopped. All callers share it, so it ignores their attempts to cancel or complete
 * it. A copy for each caller would stay in memory until the group stops. Thread-safe.
 */
public final class StopFuture extends NodeFuture<Void> {
  StopFuture(GroupDriver<?> group) {
    super(group);
  }

  @SuppressWarnings("NullAway") // Void has no other value.
  void onClosed() {
    super.complete(null);
  }

  void onFailed(Throwable reason) {
    super.completeExceptionally(reason);
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return false;
  }

  @Override
  public boolean complete(Void value) {
    return false;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return false;
  }

  @Override
  public CompletableFuture<Void> orTimeout(long timeout, TimeUnit unit) {
    return copy().orTimeout(timeout, unit);
  }

  @Override
  public CompletableFuture<Void> completeOnTimeout(Void value, long timeout, TimeUnit unit) {
    return copy().completeOnTimeout(value, timeout, unit);
  }
}
