package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** A command, from the call until the group has decided on it. The monitor of its {@link OrderedProposer} guards the fields. */
final class Proposal<R, T> {
  static final long NO_DEADLINE = Long.MAX_VALUE;

  final long deadline;
  private final Function<R, T> decoder;
  private final CompletableFuture<T> future;

  Bytes command;

  /** The command's sequence number in its session, or 0 while the command is queued. */
  long number;

  boolean isInFlight;

  /** Whether an earlier attempt to send the command had an unknown outcome, so that the command may be in the log. */
  boolean hasUnknownAttempt;

  /** False once the caller's answer is decided, or the caller has given up. Also read without the monitor. */
  volatile boolean hasCaller = true;

  Proposal(Bytes command, long deadline, Function<R, T> decoder, CompletableFuture<T> future) {
    this.command = command;
    this.deadline = deadline;
    this.decoder = decoder;
    this.future = future;
  }

  boolean mayBeApplied() {
    return isInFlight || hasUnknownAttempt;
  }

  /**
   * Decodes the result and completes the future, which runs the caller's code. Calls {@code onLost} if the caller can't receive
   * the result.
   */
  void deliver(R result, Runnable onLost) {
    boolean isReceived = true;
    try {
      isReceived = future.complete(decoder.apply(result));
    } catch (CompletionException decoded) {
      isReceived =
          future.completeExceptionally(Objects.requireNonNullElse(decoded.getCause(), decoded));
    } catch (RuntimeException | Error e) {
      onLost.run(); // first, so that a repetition of the call goes to the next session
      fail(e);
    }
    if (!isReceived) {
      onLost.run();
    }
  }

  /** Fails the future, which runs the caller's continuations. */
  void fail(Throwable failure) {
    future.completeExceptionally(failure);
  }
}
