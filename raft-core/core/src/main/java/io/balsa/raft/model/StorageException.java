package io.balsa.raft.model;

/** Reports a failed read or write, or corrupt data. The node stops unless the failure is {@link Retryable}. */
public sealed class StorageException extends RaftException
    permits DataCorruptionException, StorageException.Retryable {
  private static final long serialVersionUID = 1L;

  public StorageException(String message) {
    super(message);
  }

  public StorageException(String message, Throwable cause) {
    super(message, cause);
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
