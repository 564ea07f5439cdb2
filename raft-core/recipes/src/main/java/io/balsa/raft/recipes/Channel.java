package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * The caller's side of one replicated state machine, on a member or a client. Thread-safe; no method blocks. The futures
 * fail like those of {@link ReplicatedObject}.
 */
interface Channel {
  /** Proposes a command, which takes effect exactly once if the future completes with a result. */
  CompletableFuture<Bytes> propose(Bytes command, Duration timeout);

  /**
   * Like {@link #propose(Bytes, Duration)}, for a command that belongs to a session.
   *
   * @param command receives the id of the session
   * @param task if it already has a session, the command fails if this session has expired
   */
  CompletableFuture<Bytes> propose(LongFunction<Bytes> command, Duration timeout, TaskSession task);

  /** Proposes a command through a session other than that of this process. */
  CompletableFuture<Bytes> propose(RaftSession<Bytes> session, Bytes command);

  CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout);

  /**
   * Long poll: completes when the query's result differs from {@code known}, or with {@code known} after about {@code wait},
   * which is limited to five seconds. Never fails.
   */
  CompletableFuture<Bytes> awaitChange(Bytes query, Bytes known, Duration wait);

  /** Returns this channel with another description of its calls in exceptions, such as {@code jobs.add}. */
  Channel describedAs(String call);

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
