package io.balsa.raft.failpoint;

/** Thrown by a failpoint that is armed with the action {@code fail}. */
final class FailpointException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  FailpointException(String name) {
    super("the failpoint " + name + " simulates a failure");
  }
}
