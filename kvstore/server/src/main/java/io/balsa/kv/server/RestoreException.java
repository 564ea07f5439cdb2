package io.balsa.kv.server;

/** Thrown when a snapshot can't be restored; no files remain. The message is one line for the operator. */
public final class RestoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  RestoreException(String message) {
    super(message);
  }

  RestoreException(String message, Throwable cause) {
    super(message, cause);
  }
}
