package io.balsa.kv.keys;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The response of a read that waits for a barrier. Cancelling it drops the read and its request, whose memory the call
 * releases, while a barrier without a leader lasts for seconds. Thread-safe.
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
