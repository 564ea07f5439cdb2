package io.balsa.raft.invariant;

/** Reports a violated invariant. The cause is a bug in Balsa, or corrupt memory or storage. The node stops. */
public final class InvariantViolation extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public InvariantViolation(String message) {
    super(message);
  }
}
