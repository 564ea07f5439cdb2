package io.balsa.raft.session;

/** A change of a session, as its client sees it. */
public enum SessionEvent {
  /**
   * The group hasn't confirmed the session for most of its TTL. If this client is cut off, the session is about to end, so
   * stop relying on what it owns. If the whole group is down, the session survives. The client can't tell which, until the group
   * responds again. A session is also suspended when the client begins to end it because of a lost result.
   */
  SUSPENDED,
  /** The suspended session has survived, with everything that it owns. */
  RESUMED,
  /** The session has ended, and {@link SessionListener#onSessionEnded} has released what it owned. */
  ENDED
}
