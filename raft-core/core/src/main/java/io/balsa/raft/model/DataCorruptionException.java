package io.balsa.raft.model;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reports that stored data is corrupt or missing. Reading the data again can't succeed. */
public sealed class DataCorruptionException extends StorageException {
  private static final long serialVersionUID = 1L;

  public DataCorruptionException(String message) {
    super(message);
  }

  public DataCorruptionException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns the first {@code DataCorruptionException} among the failure and its causes. */
  @SuppressWarnings("exports") // applications don't need @Nullable at run time
  public static Optional<DataCorruptionException> findIn(@Nullable Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      if (at instanceof DataCorruptionException damage) {
        return Optional.of(damage);
      }
    }
    return Optional.empty();
  }

  /**
   * Reports that a majority continues with a log or a state that contradicts this node's. This node's files are readable, and may be the only
   * copy of its version of the history.
   */
  @Internal
  public static final class Outvoted extends DataCorruptionException {
    private static final long serialVersionUID = 1L;

    public Outvoted(String message) {
      super(message);
    }
  }

  /** Reports that a node's own disk has returned to an earlier state. Its other groups may have lost entries too. */
  @Internal
  public static final class RolledBack extends DataCorruptionException {
    private static final long serialVersionUID = 1L;

    public RolledBack(String message) {
      super(message);
    }
  }
}
