package io.balsa.raft.spi;

import io.balsa.raft.model.Internal;
import java.util.concurrent.CompletableFuture;

/** Keeps a state that may be wrong from leaving its replica, and from replacing the log. Thread-safe, and doesn't block. */
@Internal
public interface StateGuard {
  /** Returns whether the state may be shown now. */
  boolean isTrusted();

  /** Like {@link #isTrusted}, but waits a limited time for a check that is under way. */
  CompletableFuture<Boolean> whenTrusted();

  /**
   * Returns whether a snapshot may be taken. Called on the apply thread.
   *
   * @param isLogFull whether the log has exceeded its limits for lack of one
   */
  boolean maySave(boolean isLogFull);
}
