package io.balsa.raft.objects;

/**
 * Reports that a method of a replicated object has thrown an exception whose type the caller can't receive.
 *
 * <p>The caller receives exactly those types of exceptions that the method declares in its {@code throws} clause, but not
 * their subclasses. Only the message is transferred, so each type needs a constructor with a message as its only
 * parameter. {@link IllegalArgumentException}, {@link IllegalStateException}, {@link java.util.NoSuchElementException} and
 * {@link UnsupportedOperationException} needn't be declared.
 */
public final class ReplicatedCallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String type;

  ReplicatedCallException(String type, String message) {
    super(message.isEmpty() ? type : type + ": " + message);
    this.type = type;
  }

  /** Returns the name of the original exception's class. */
  public String type() {
    return type;
  }
}
