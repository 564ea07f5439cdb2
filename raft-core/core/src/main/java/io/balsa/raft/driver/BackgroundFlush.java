package io.balsa.raft.driver;

import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Flushes an incoming snapshot in the background, while further chunks are received. Thread-safe. */
final class BackgroundFlush implements Runnable {
  private final Runnable flush;
  private final AtomicBoolean isClaimed = new AtomicBoolean();
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private volatile @Nullable Throwable failure;

  BackgroundFlush(Runnable flush) {
    this.flush = flush;
  }

  @Override
  public void run() {
    if (isClaimed.compareAndSet(false, true)) {
      try {
        flush.run();
      } catch (RuntimeException | Error e) {
        failure = e;
      }
      done.complete(null);
    }
  }

  boolean isDone() {
    return done.isDone();
  }

  /**
   * Drops the flush if it hasn't begun, because its pool may be busy or shut down. Otherwise waits for it, and throws its failure, which
   * the operating system may not report to a later flush.
   */
  void finish(RaftRuntime runtime) {
    if (isClaimed.compareAndSet(false, true)) {
      done.complete(null);
    }
    runtime.join(done);
    if (failure instanceof RuntimeException e) {
      throw e;
    } else if (failure instanceof Error e) {
      throw e;
    }
  }
}
