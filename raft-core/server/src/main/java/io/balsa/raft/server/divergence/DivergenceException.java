package io.balsa.raft.server.divergence;

/** Accompanies each logged divergence, so that error trackers and simulations notice it. Never thrown. */
public final class DivergenceException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  DivergenceException(String message) {
    super(message, null, false, false);
  }
}
