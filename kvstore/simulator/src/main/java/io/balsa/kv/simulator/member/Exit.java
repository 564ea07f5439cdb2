package io.balsa.kv.simulator.member;

import io.balsa.kv.server.directory.RemovedException;
import org.jspecify.annotations.Nullable;

/**
 * The end of a member's process.
 *
 * @param message what the operator reads; empty without a cause
 */
public record Exit(Reason reason, String message, @Nullable Throwable cause) {
  /** Why a process has ended. */
  public enum Reason {
    STOPPED,
    CRASHED,
    REMOVED,
    /** The member couldn't start. */
    REFUSED,
    /** The running member had an error from which it can't recover. */
    FAILED
  }

  static Exit of(Reason reason) {
    return new Exit(reason, "", null);
  }

  static Exit of(Reason reason, Throwable cause) {
    return new Exit(
        cause instanceof RemovedException ? Reason.REMOVED : reason,
        String.valueOf(cause.getMessage()),
        cause);
  }
}
