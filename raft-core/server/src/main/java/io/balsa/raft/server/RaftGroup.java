package io.balsa.raft.server;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.client.GroupClient;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionListener;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The caller's side of a group, on a server or a client. It finds the group's leader, and follows changes of leaders and places.
 * Thread-safe; no method blocks. Futures complete on threads of the library, so their continuations must not block.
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
   * Concurrent commands take effect in any order.
   */
  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    return calls.propose(command, timeout);
  }

  /**
   * Like {@link #propose(Bytes, Duration)}, for a command that names its session, such as one that takes a job. From now on,
   * the session stays open while it is idle, so a {@link SessionListener} learns when this process has ended.
   *
   * @param command called for each session that tries the command, so the last one has applied it. Must not block
   */
  public CompletableFuture<Bytes> proposeInSession(
      Function<RaftSession<Bytes>, Bytes> command, Duration timeout) {
    return calls.proposeInSession(command, timeout);
  }

  /**
   * Opens a separate session, for state that ends with it. Retries until the future is cancelled. Closing the
   * client also closes the session.
   */
  public CompletableFuture<RaftSession<Bytes>> openSession() {
    return calls.openSession();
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
