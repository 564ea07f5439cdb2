package io.balsa.raft.file.disk;

import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes I/O errors that may be temporary: a full disk, an exhausted disk quota, or too many open files. Only
 * English error messages are recognized; in other languages, such an error stops the node. Stateless.
 */
public final class ResourceShortage {
  /** The messages of ENOSPC, EDQUOT, EMFILE, ENFILE, and of a full disk on Windows. Java doesn't report error codes. */
  private static final List<String> MESSAGES =
      List.of(
          "No space left on device",
          "Disk quota exceeded",
          "Too many open files",
          "not enough space on the disk");

  private ResourceShortage() {}

  /** Returns whether a lack of disk space, quota or file descriptors caused the failure. */
  public static boolean isCauseOf(@Nullable Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      String message = String.valueOf(at.getMessage());
      if (at instanceof IOException && MESSAGES.stream().anyMatch(message::contains)) {
        return true;
      }
    }
    return false;
  }

  /** Wraps the cause of a failed call that can be repeated. The result is retryable if resources were short. */
  public static StorageException exception(String message, Throwable cause) {
    return isCauseOf(cause)
        ? new StorageException.Retryable(message, cause)
        : new StorageException(message, cause);
  }
}
