package io.balsa.raft.session;

/** A state machine or replicated object implements this interface to release what a closed or crashed client has owned. */
public interface SessionListener {
  /**
   * Changes the state after a session was closed or has expired. Like a command, this happens at the same
   * position of the log on all replicas, so the same rules apply. Called on the apply thread.
   *
   * @param session what {@link io.balsa.raft.spi.CommandContext#session} has returned for the session's commands
   */
  void onSessionEnded(long session);
}
