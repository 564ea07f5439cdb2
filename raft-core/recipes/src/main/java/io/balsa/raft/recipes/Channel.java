package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * The caller's side of one replicated state machine, on a member or a client. Thread-safe; no method blocks. The futures
 * fail like those of {@link ReplicatedObject}.
 */
interface Channel {
  /** Proposes a command, which takes effect exactly once if the future completes with a result. */
  CompletableFuture<Bytes> propose(Bytes command, Duration timeout);

  CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout);

  /**
   * Long poll: completes when the query's result differs from {@code known}, or with {@code known} after about {@code wait},
   * which is limited to five seconds. Never fails.
   */
  CompletableFuture<Bytes> awaitChange(Bytes query, Bytes known, Duration wait);

  /** @throws IllegalStateException if the node hasn't been started */
  Connection connection();

  /** Throws an {@link IllegalStateException} inside a command or a query, because each replica would repeat the call. */
  void requireOutsideOfObjects(String call);

  /** A state machine that knows which long polls its changes concern. Otherwise, a member repeats all of them after each batch. */
  interface SelectiveWakeUp {
    /** Returns the queries whose callers should wake up, since the last call. Called on the apply thread, also after a restore. */
    Collection<Bytes> takeChangedQueries();
  }
}
