package io.balsa.kv.model;

/** Thrown for an invalid flag or flag value. The message is a single line that tells the operator what to change. */
public final class UsageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UsageException(String message) {
    super(message);
  }
}
