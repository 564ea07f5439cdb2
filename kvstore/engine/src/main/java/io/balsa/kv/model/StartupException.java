package io.balsa.kv.model;

/** Thrown if the server can't start. The message is a single line that tells the operator what to do. */
public class StartupException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public StartupException(String message) {
    super(message);
  }

  public StartupException(String message, Throwable cause) {
    super(message, cause);
  }
}
