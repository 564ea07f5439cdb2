package io.balsa.raft.model;

/**
 * The base class of the exceptions that report failed stores, stopped nodes, invalid settings, failed reads and
 * compacted logs.
 */
public abstract sealed class RaftException extends RuntimeException
    permits StorageException,
        NodeStoppedException,
        InvalidConfigException,
        ReadFailedException,
        LogCompactedException {
  private static final long serialVersionUID = 1L;

  RaftException(String message) {
    super(message);
  }

  RaftException(String message, Throwable cause) {
    super(message, cause);
  }
}
