package io.balsa.raft.session;

/**
 * The result of one log entry of a {@link SessionStateMachine}. {@link RaftSession} handles all kinds of results. The
 * result of a command without a session is always {@link Applied} or {@link Refused}.
 *
 * @param <R> the result of a command
 */
public sealed interface SessionResult<R> {
  /** Returns the log time after this entry was applied, in nanoseconds since the log's first session. */
  long logTime();

  /** The command has taken effect, either through this entry or through an earlier entry. */
  record Applied<R>(long logTime, R result) implements SessionResult<R> {}

  /** The state machine has refused the command, now or in an earlier entry. The command has no effect. */
  record Refused<R>(long logTime, String reason) implements SessionResult<R> {}

  /** The command took effect through an earlier entry, but its result was evicted. */
  record ResultEvicted<R>(long logTime) implements SessionResult<R> {}

  /** The command took effect through an earlier entry, and its client has acknowledged the result. */
  record AlreadyAcknowledged<R>(long logTime) implements SessionResult<R> {}

  /**
   * The session has expired, was closed, or never existed. This entry had no effect, and later entries of the session
   * won't have any effect either. An earlier attempt of the same command may have taken effect.
   */
  record Expired<R>(long logTime) implements SessionResult<R> {}

  /** The session has too many pending commands, or the table has no room for a new session. This entry had no effect. */
  record TooManyPending<R>(long logTime) implements SessionResult<R> {}

  /** A session was opened, kept alive or closed. */
  record SessionUpdated<R>(long logTime, long session) implements SessionResult<R> {}

  /** The entry wasn't encoded as a session command, and had no effect. */
  record InvalidCommand<R>(long logTime) implements SessionResult<R> {}
}
