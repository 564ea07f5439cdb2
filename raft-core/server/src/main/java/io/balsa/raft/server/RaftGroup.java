package io.balsa.raft.server;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.client.GroupClient;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionEvent;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The caller's side of a group, on a server or a client. It finds the group's leader, and follows changes of leaders and moves of
 * replicas. Thread-safe; no method blocks. The futures of a client complete in order on one thread. A slow continuation delays
 * the later results, but not the client's sessions, locks or events. It can't wait for another call.
 */
public final class RaftGroup {
  private final RaftClient client;
  private final String name;
  private final GroupClient calls;

  RaftGroup(RaftClient client, String name, GroupClient calls) {
    this.client = client;
    this.name = name;
    this.calls = calls;
  }

  public String name() {
    return name;
  }

  /** Returns the client, or the client within the server, to which this object belongs. */
  public RaftClient client() {
    return client;
  }

  /** Like {@link #propose(Bytes, Duration)}, with the client's timeout. */
  public CompletableFuture<Bytes> propose(Bytes command) {
    return propose(command, client.timeout());
  }

  /**
   * Proposes a command, and retries until its outcome is known. If the future completes with a result, the command has taken
   * effect exactly once. Otherwise, a {@link SessionException} tells why, and whether the command may have taken effect.
   *
   * <p>The commands of a client in one group take effect in the order of their calls. A command that fails, times out or is
   * cancelled doesn't stop the later ones, and never takes effect after them. Queries don't wait for pending commands.
   *
   * <p>If a command has asked for {@link io.balsa.raft.spi.CommandContext#session}, but this future doesn't receive its result,
   * the session ends; see {@link #onSessionEnded}.
   */
  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    return propose(command, timeout, result -> result);
  }

  /** Like {@link #propose(Bytes, Duration)}, and converts the result; see {@link RaftSession#propose(Bytes, Function)}. */
  public <T> CompletableFuture<T> propose(
      Bytes command, Duration timeout, Function<Bytes, T> decoder) {
    return calls.commands().propose(command, timeout, decoder);
  }

  /**
   * Runs a task each time this client learns that the group has released what it owned, for example to register again. Later
   * commands use a new session. The task must be idempotent. It may block, and is repeated every second while it throws exceptions.
   * It doesn't run when the client is closed, or for sessions in which no command
   * has asked for {@link io.balsa.raft.spi.CommandContext#session}.
   */
  public void onSessionEnded(Runnable task) {
    calls.commands().onSessionEnded(task);
  }

  /** Like {@link #onSessionEnded}, but also tells a client that is cut off, before the group can end its session. */
  public void onSessionEvent(Consumer<SessionEvent> listener) {
    calls.commands().onSessionEvent(listener);
  }

  /**
   * Opens a separate session, for state that ends with it. Retries until the future is cancelled. Closing the
   * client also closes the session. Its commands are ordered only among themselves.
   */
  public CompletableFuture<RaftSession<Bytes>> openSession() {
    return calls.commands().openSession();
  }

  /** Like {@link #query(ReadMode, Bytes, Duration)}, with the client's timeout. */
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query) {
    return query(mode, query, client.timeout());
  }

  /**
   * Sends a query to {@link io.balsa.raft.spi.StateMachine#query}, with retries. It runs on a near replica, which may be a
   * follower: the server's own, or else one on a seed. Only {@link ReadMode#LEASE} asks the leader. A {@link ReadMode#LOCAL}
   * query never sees an older state than an earlier command, query or event of this client.
   *
   * <p>The future fails with a {@link ReadFailedException} after the timeout or beyond a limit, and with an
   * {@link IllegalStateException} if the state machine throws an exception or the client is closed.
   */
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    return calls.query(mode, query, timeout);
  }

  /** Returns all events of the group, for a subscription: {@code group.events().prefix(p).subscribe(onEvent, onReset)}. */
  public GroupEvents events() {
    return new GroupEvents(calls, Filter.prefix(Bytes.EMPTY));
  }
}
