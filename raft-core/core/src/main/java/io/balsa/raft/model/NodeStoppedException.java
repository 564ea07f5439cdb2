package io.balsa.raft.model;

/** Reports that the node was closed or has stopped because of a failure. The failure, if any, is the cause. */
public final class NodeStoppedException extends RaftException {
  private static final long serialVersionUID = 1L;

  public NodeStoppedException(String message) {
    super(message);
  }

  public NodeStoppedException(String message, Throwable cause) {
    super(message, cause);
  }
}
