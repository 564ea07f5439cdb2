package io.balsa.raft.session;

import io.balsa.raft.model.RejectReason;

/** Reports that a session's command has ended without a result. */
public final class SessionException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final boolean mayBeApplied;

  public enum Reason {
    /** The session has expired: it was silent for its TTL, a member has closed it, or it owned something that its caller didn't receive. */
    EXPIRED("the session has expired"),
    RESULT_EVICTED("the command was applied, but its result was evicted"),
    /** The state machine has refused the command; the exception's message contains its explanation. */
    REFUSED("the state machine has refused the command"),
    /** Too many commands of the session are waiting; see {@link RaftSession#propose}. */
    TOO_MANY_PENDING(
        "too many commands are waiting; propose further commands when earlier ones have completed"),
    TOO_LARGE("the command is larger than commandBytesMax"),
    /** The timeout of a client's command has passed. */
    TIMED_OUT("the command timed out"),
    /** The node was removed from the group. */
    NOT_A_MEMBER(RejectReason.NOT_A_MEMBER.explanation()),
    /** The state machine isn't a {@link SessionStateMachine}, or the command was corrupted in transit. */
    SESSIONS_UNSUPPORTED("the state machine doesn't support sessions"),
    /** {@link RaftSession#close} or {@link RaftSession#abandon} was called. */
    CLOSED("the session is closed");

    private final String explanation;

    Reason(String explanation) {
      this.explanation = explanation;
    }

    /** Returns a clause for log lines and exception messages. */
    public String explanation() {
      return explanation;
    }
  }

  /** Reports a refused command, of which a node with another version may have accepted an earlier attempt. */
  SessionException(String refusal, boolean mayBeApplied) {
    this(
        Reason.REFUSED.explanation()
            + ": "
            + refusal
            + (mayBeApplied ? "; an earlier attempt may have taken effect" : ""),
        Reason.REFUSED,
        mayBeApplied);
  }

  public SessionException(Reason reason, boolean mayBeApplied) {
    this(
        reason.explanation()
            + (mayBeApplied
                ? "; the command may have taken effect"
                : "; the command has not been applied and never will be"),
        reason,
        mayBeApplied);
  }

  private SessionException(String message, Reason reason, boolean mayBeApplied) {
    super(message);
    this.reason = reason;
    this.mayBeApplied = mayBeApplied;
  }

  /** Returns a copy with the stack of the current thread, for blocking calls that throw the failure of a future. */
  public SessionException copy() {
    return new SessionException(String.valueOf(getMessage()), reason, mayBeApplied);
  }

  public Reason reason() {
    return reason;
  }

  /** Returns whether the command may have taken effect or may still do so. If not, it is safe to propose it again. */
  public boolean mayBeApplied() {
    return mayBeApplied;
  }
}
