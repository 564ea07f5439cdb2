package io.balsa.raft.driver;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future that a node completes on one of its own threads. The node would hang if such a thread waited for an
 * incomplete future. On these threads, {@code get} and {@code join} therefore throw {@link IllegalStateException} if
 * the future is incomplete. The same applies to all futures that are derived from this one.
 *
 * <p>The event loop serves all groups, so it never runs continuations: an apply thread completes the future instead.
 */
public class NodeFuture<T> extends CompletableFuture<T> {
  private final GroupDriver<?> group;

  public NodeFuture(GroupDriver<?> group) {
    this.group = group;
  }

  @Override
  public boolean complete(T value) {
    return group.driver().isOnEventLoop()
        ? completeLater(() -> super.complete(value))
        : super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return group.driver().isOnEventLoop()
        ? completeLater(() -> super.completeExceptionally(failure))
        : super.completeExceptionally(failure);
  }

  private boolean completeLater(Runnable completion) {
    boolean isFirst = !isDone();
    group.completions().add(completion);
    return isFirst;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new NodeFuture<>(group);
  }

  @Override
  public T join() {
    checkMayWait();
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    checkMayWait();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (timeout > 0) {
      checkMayWait();
    }
    return super.get(timeout, unit);
  }

  private void checkMayWait() {
    if (!isDone()) {
      group.driver().checkMayWait();
    }
  }
}
