package io.balsa.kv.keys;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The future response of a read that waits for a read barrier. Cancelling it drops the read and its request at once, because the
 * call then releases their memory, and a barrier without a leader can last for seconds. Thread-safe.
 */
final class PendingRead<T> extends CompletableFuture<T> implements BiConsumer<Void, Throwable> {
  private volatile @Nullable Consumer<CompletableFuture<T>> read;

  PendingRead(Consumer<CompletableFuture<T>> read) {
    this.read = read;
  }

  /** Receives the outcome of the barrier. */
  @Override
  public void accept(Void passed, @Nullable Throwable failure) {
    Consumer<CompletableFuture<T>> waiting = read;
    if (failure != null) {
      completeExceptionally(failure);
    } else if (waiting != null) {
      waiting.accept(this);
    }
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    read = null;
    return super.cancel(mayInterrupt);
  }
}
