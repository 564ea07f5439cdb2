package io.balsa.raft.objects;

/**
 * Reports that a method of a replicated object has thrown an exception whose type the caller can't receive.
 *
 * <p>The caller receives exactly those types of exceptions that the method declares in its {@code throws} clause, but not
 * their subclasses. The message and the fields of your own classes are transferred, except transient ones; the cause and the stack
 * trace aren't. Each type needs a constructor whose parameters are the message, the fields in their order, or both.
 * {@link IllegalArgumentException}, {@link IllegalStateException}, {@link java.util.NoSuchElementException} and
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
