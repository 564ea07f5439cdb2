package io.balsa.raft.testkit.application;

/** A deliberate failure of the application's code. */
final class InjectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InjectedException() {
    super("injected by the simulator", null, false, false);
  }
}
