package io.balsa.raft.model;

import java.io.IOException;
import java.util.List;

/** Reports a failed read or write, or corrupt data. The node stops unless the failure is {@link Retryable}. */
public sealed class StorageException extends RaftException
    permits DataCorruptionException, StorageException.Retryable, UnsupportedFormatException {
  private static final long serialVersionUID = 1L;

  /** The messages of ENOSPC, EDQUOT, EMFILE, ENFILE, and of a full disk on Windows. Java doesn't report error codes. */
  private static final List<String> SHORTAGES =
      List.of(
          "No space left on device",
          "Disk quota exceeded",
          "Too many open files",
          "not enough space on the disk");

  public StorageException(String message) {
    super(message);
  }

  public StorageException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns whether a lack of disk space, quota or file descriptors caused the failure. Needs English messages. */
  public static boolean isShortage(Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      String message = String.valueOf(at.getMessage());
      if (at instanceof IOException && SHORTAGES.stream().anyMatch(message::contains)) {
        return true;
      }
    }
    return false;
  }

  /** Wraps the cause of a failed call that can be repeated. The result is retryable if resources were short. */
  public static StorageException ofRepeatable(String message, Throwable cause) {
    return isShortage(cause) ? new Retryable(message, cause) : new StorageException(message, cause);
  }

  /** Reports a lack of disk space, quota or file descriptors. The failed call had no effect and can be repeated. */
  public static final class Retryable extends StorageException {
    private static final long serialVersionUID = 1L;

    public Retryable(String message) {
      super(message);
    }

    public Retryable(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
