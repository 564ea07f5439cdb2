package io.balsa.raft.server.rpc;

import java.util.concurrent.CompletionException;

/** Finds the real cause of a failed future. */
public final class Failures {
  private Failures() {}

  /** Returns the cause that a dependent future has wrapped. */
  public static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
