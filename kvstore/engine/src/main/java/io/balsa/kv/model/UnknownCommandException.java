package io.balsa.kv.model;

/**
 * Thrown for a committed command that this version can't decode: it is damaged or from a newer version. The node must
 * stop, because its state would diverge from the other members' if it skipped the command.
 */
public final class UnknownCommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UnknownCommandException(String message) {
    super(message);
  }

  public UnknownCommandException(String message, Throwable cause) {
    super(message, cause);
  }
}
