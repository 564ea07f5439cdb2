package io.balsa.raft.model;

/** Reports that a linearizable read failed, for example because no leader is known. Retrying the read is safe. */
public final class ReadFailedException extends RaftException {
  private static final long serialVersionUID = 1L;

  private final RejectReason reason;

  public ReadFailedException(RejectReason reason) {
    super("the read failed: " + reason.explanation());
    this.reason = reason;
  }

  public RejectReason reason() {
    return reason;
  }
}
