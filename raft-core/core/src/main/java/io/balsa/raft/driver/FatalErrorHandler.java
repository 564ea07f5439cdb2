package io.balsa.raft.driver;

/** Handles fatal errors: a failed store, a broken invariant, or an exception in a state machine. */
@FunctionalInterface
interface FatalErrorHandler {

  /** Stops the host immediately. The host sends no messages after this method has returned. Thread-safe. */
  void fail(String description, Throwable cause);
}
