package io.balsa.raft.server;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A running subscription to the events of a group. It ends when it, or its server or client, is closed. Thread-safe. */
public interface Subscription extends AutoCloseable {
  /**
   * Returns a future that completes when the first callback has returned. The events of all later commands follow. The future
   * waits for as long as the group is unavailable. It fails if the subscription is closed first, which also happens if its first
   * query or callback throws an exception.
   */
  CompletableFuture<Void> started();

  /** Returns the exception of the query or of a callback, until the subscriber has started again. For health checks. */
  Optional<Throwable> failure();

  /** Ends the subscription. Doesn't block, so one callback may still be under way on another thread. Idempotent. */
  @Override
  void close();
}
