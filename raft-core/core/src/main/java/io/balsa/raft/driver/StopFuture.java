package io.balsa.raft.driver;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The end of a group, which its observers can't cancel or complete for each other. They share this future, because a copy
 * for each call would stay in memory until the group stops. Thread-safe.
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
