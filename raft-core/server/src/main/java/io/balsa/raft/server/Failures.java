package io.balsa.raft.server;

import java.util.concurrent.CompletionException;

/** Helps with the failures of futures. */
final class Failures {
  private Failures() {}

  /** Returns the cause that a dependent future has wrapped. */
  static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
