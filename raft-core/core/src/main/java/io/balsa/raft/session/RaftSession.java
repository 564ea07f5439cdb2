package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A client session of a {@link SessionStateMachine}. The session retries each command until its outcome is known, but
 * the command takes effect only once.
 *
 * <p>Thread-safe; no method blocks. Futures complete on the threads of the node or the timer. Keep continuations short,
 * or run them on an executor of your own. In a session of a {@code RaftGroup}, they complete like the futures of that group.
 *
 * <p>Commands take effect in the order of their calls, also if you don't wait for their results. A command that fails doesn't
 * stop the later ones, and never takes effect after them.
 *
 * <p>At most {@link SessionLimits#commandsMax} commands are in flight at a time. Further commands wait for their turn, so
 * you can propose many commands at once.
 *
 * <p>An open session sends keep-alives until it is closed, so close it after use. If the client process crashes, the
 * session expires.
 *
 * @param <R> the result of a command
 */
public final class RaftSession<R> {
  private final OrderedProposer<R> proposer;
  private final long id;

  private RaftSession(OrderedProposer<R> proposer, long id) {
    this.proposer = proposer;
    this.id = id;
  }

  static <R> CompletableFuture<RaftSession<R>> whenOpen(
      OrderedProposer<R> proposer, CompletableFuture<Long> id) {
    CompletableFuture<RaftSession<R>> opening =
        relay(id, value -> new RaftSession<>(proposer, value), proposer.newFuture());
    var _ =
        opening.whenComplete((session, failure) -> {
          if (session == null || session.proposer != proposer) {
            proposer.stop(new SessionException(SessionException.Reason.CLOSED, false));
          }
        });
    return opening;
  }

  private static <A, B> CompletableFuture<B> relay(
      CompletableFuture<A> source, Function<A, B> mapper, CompletableFuture<B> target) {
    var _ =
        source.whenComplete((value, failure) -> {
          if (failure == null) {
            target.complete(mapper.apply(value));
          } else {
            target.completeExceptionally(failure);
          }
        });
    return target;
  }

  /** Opens a session with {@link SessionLimits#DEFAULT}. */
  public static <R> CompletableFuture<RaftSession<R>> open(RaftNode<SessionResult<R>> node) {
    return open(node, SessionLimits.DEFAULT);
  }

  /**
   * Opens a session that proposes its commands through the node. Retries until the session is open, the node stops, or
   * the caller completes or cancels the future, also while the group has {@link SessionLimits#sessionsMax} sessions.
   *
   * <p>The future fails with {@link NodeStoppedException} if the node stops, or with
   * {@link SessionException} if the node has no {@link SessionStateMachine}.
   */
  public static <R> CompletableFuture<RaftSession<R>> open(
      RaftNode<SessionResult<R>> node, SessionLimits limits) {
    CompletableFuture<RaftSession<R>> opening = open(node::propose, limits, timerOf(node));
    onStopBefore(node, opening, opening::completeExceptionally);
    var _ =
        opening.thenAccept(
            session -> onStopBefore(node, session.proposer.stopped(), session.proposer::stop));
    return opening;
  }

  /**
   * Opens a session that proposes its commands through a function, which can for example try several nodes.
   *
   * @param proposer proposes an encoded command; called for each attempt. The returned future must complete eventually.
   *     If this future fails, the session ends. The session's futures have the type of the first one: those of a node
   *     can't be awaited on the node's own threads
   */
  public static <R> CompletableFuture<RaftSession<R>> open(
      Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer,
      SessionLimits limits,
      Timer timer) {
    return OrderedProposer.openSession(new SeparateProposals<>(proposer), limits, timer);
  }

  /** Returns a timer on the node's runtime. It may stop firing when the node stops, so the session must end then, too. */
  private static Timer timerOf(RaftNode<?> node) {
    return Timer.on(node.runtime(), node.runtime().lane("balsa-session"));
  }

  /** Passes the reason to the handler if the node stops before the future has completed. */
  private static void onStopBefore(
      RaftNode<?> node, CompletableFuture<?> end, Consumer<Throwable> handler) {
    var _ =
        CompletableFuture.anyOf(end, node.stopped())
            .whenComplete((done, failure) -> {
              if (!end.isDone()) {
                handler.accept(
                    failure != null ? failure : new NodeStoppedException("the node was closed"));
              }
            });
  }

  /** Returns the id of the session, which is the index of the entry that opened it. */
  public long id() {
    return id;
  }

  /**
   * Proposes a command, and retries until its outcome is known. If the future completes with a result, the command has
   * taken effect exactly once.
   *
   * <p>The future fails with {@link SessionException}, which tells whether the command may have taken effect, or with
   * {@link NodeStoppedException}, after which the outcome is unknown. If you cancel the future or
   * complete it in another way, for example with {@link CompletableFuture#orTimeout}, the session stops its retries, but
   * the command may still take effect. If it does, and has asked for {@link io.balsa.raft.spi.CommandContext#session}, the session
   * ends, because it may own something that you haven't received.
   *
   * <p>Up to 64 MiB of commands can wait until earlier ones have completed. Each command counts 512 bytes more than its
   * size. Beyond this limit, the future fails with {@link SessionException.Reason#TOO_MANY_PENDING}.
   */
  public CompletableFuture<R> propose(Bytes command) {
    return propose(command, result -> result);
  }

  /**
   * Like {@link #propose(Bytes)}, and converts the result. Unlike with {@code thenApply}, the session learns whether the caller has
   * received the result.
   *
   * @param decoder must not block. If the result stands for an exception, it throws that within a {@link java.util.concurrent.CompletionException}.
   *     Any other exception means that the result is lost
   */
  public <T> CompletableFuture<T> propose(Bytes command, Function<R, T> decoder) {
    CompletableFuture<T> future = proposer.newFuture();
    proposer.propose(command, ChronoUnit.FOREVER.getDuration(), decoder, future);
    return future;
  }

  /** Reports when the session is suspended or resumed, or has expired. The listener may block only in a session of a {@code RaftGroup}. */
  public void onEvent(Consumer<SessionEvent> listener) {
    proposer.onEvent(listener);
  }

  /** Closes the session after all pending commands, and rejects new ones. Returns {@link #ended}. */
  public CompletableFuture<Void> close() {
    proposer.closeAfterCommands();
    return ended();
  }

  /** Ends the session immediately, without notifying the cluster. Pending commands fail, but may still take effect. */
  public void abandon() {
    proposer.stop(new SessionException(SessionException.Reason.CLOSED, true));
  }

  /**
   * Returns a future that completes when the session is closed, and fails if it ends for any other reason. A client that is cut off
   * learns of the end only afterwards; see {@link SessionEvent#SUSPENDED}.
   */
  public CompletableFuture<Void> ended() {
    return relay(proposer.stopped(), done -> done, proposer.newFuture());
  }

  /** The clock and scheduler of a session. Thread-safe. */
  public interface Timer {
    /** Returns a timer that takes its time and secrets from a runtime, and runs its tasks on the given serial executor. */
    static Timer on(RaftRuntime runtime, RaftRuntime.Lane lane) {
      return new Timer() {
        @Override
        public long nanoTime() {
          return runtime.nanoTime();
        }

        @Override
        public void after(long nanos, Runnable task) {
          if (nanos == 0) {
            lane.execute(task);
          } else {
            lane.schedule(Duration.ofNanos(nanos), task);
          }
        }

        @Override
        public long secret() {
          return runtime.secureRandom().nextLong();
        }
      };
    }

    /** Returns monotonic nanoseconds, like {@link System#nanoTime}. */
    long nanoTime();

    /** Runs the task once after the delay, but never synchronously. */
    void after(long nanos, Runnable task);

    /** Returns the secret of a new session. By default, it is the time, which other clients can guess. */
    default long secret() {
      return nanoTime();
    }
  }
}
