package io.balsa.raft.session;

/**
 * The result of one log entry of a {@link SessionStateMachine}. {@link RaftSession} handles all kinds of results. The
 * result of a command without a session is always {@link Applied} or {@link Refused}.
 *
 * @param <R> the result of a command
 */
public sealed interface SessionResult<R> {
  /**
   * The command has taken effect, either through this entry or through an earlier entry.
   *
   * @param usesSession whether the command has asked for {@link io.balsa.raft.spi.CommandContext#session}
   */
  record Applied<R>(R result, boolean usesSession) implements SessionResult<R> {}

  /** The state machine has refused the command, now or in an earlier entry. The command has no effect. */
  record Refused<R>(String reason) implements SessionResult<R> {}

  /** An earlier entry has passed the command to the state machine, but its result was evicted. */
  record ResultEvicted<R>(boolean usesSession) implements SessionResult<R> {}

  /** The client has withdrawn the command, or has acknowledged its result. This entry has applied nothing. */
  record Skipped<R>() implements SessionResult<R> {}

  /** The session's previous command hasn't arrived. This entry has applied nothing. */
  record OutOfOrder<R>() implements SessionResult<R> {}

  /**
   * The session has expired, was closed, or never existed. This entry had no effect, and later entries of the session
   * won't have any effect either. An earlier attempt of the same command may have taken effect.
   */
  record Expired<R>() implements SessionResult<R> {}

  /** The session has too many pending commands, or the table has no room for a new session. This entry had no effect. */
  record TooManyPending<R>() implements SessionResult<R> {}

  /** A session was opened with these limits. */
  record Opened<R>(long session, SessionLimits limits) implements SessionResult<R> {}

  /** A session was kept alive or closed, or silent sessions were reported. */
  record SessionUpdated<R>() implements SessionResult<R> {}

  /** The entry wasn't encoded as a session command, and had no effect. */
  record InvalidCommand<R>() implements SessionResult<R> {}
}
