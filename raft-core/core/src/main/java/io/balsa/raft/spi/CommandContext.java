package io.balsa.raft.spi;

import io.balsa.raft.model.Bytes;
import java.time.Instant;
import java.util.Optional;

/**
 * Tells a state machine about the command that it is applying, and takes that command's events. All answers come from
 * the log, so they are the same on every replica and in every replay.
 *
 * <p>Use it only on the apply thread, while applying a command or the end of a session. At any other time, such as in a
 * query, its methods throw an {@link IllegalStateException}, except for {@link #caller}.
 */
public interface CommandContext {
  /** Returns the time of day at which the leader appended the command. */
  Instant time();

  /** Returns the group's finalized {@link StateMachine#version} at the command's position in the log. */
  int version();

  /**
   * Returns the id of the session that has sent the command, or 0 for a command without a session. Store it with what the caller
   * owns, and release that in {@link io.balsa.raft.session.SessionListener#onSessionEnded}.
   *
   * <p>Call it only in commands that need it. From then on, the client keeps its session alive while it is idle. If the result of
   * such a command doesn't reach its caller, the client ends the session.
   */
  long session();

  /**
   * Returns the common name in the caller's certificate, as the host that received the call has verified it. Also works in a query.
   * Empty if the caller is unknown: without TLS, at the end of a session, for a call on a {@code RaftNode} itself, and for a command
   * that was proposed before the finalization of {@link StateMachine#callersSince}.
   *
   * @throws IllegalStateException if the state machine doesn't override {@link StateMachine#callersSince}
   */
  default Optional<String> caller() {
    return Optional.empty();
  }

  /** Publishes an event to the subscribers of the key and of its prefixes. A refused command publishes nothing. */
  void publish(Bytes key, Bytes value);
}
