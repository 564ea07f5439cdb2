package io.balsa.kv.api;

import java.util.Objects;
import java.util.concurrent.CompletionException;

/** Thrown if a request fails with one of the API's errors. Has no stack trace, because such failures are expected. */
public class KvException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final KvError error;

  public KvException(KvError error) {
    super(error.text(), null, false, false);
    this.error = Objects.requireNonNull(error, "error");
  }

  public KvError error() {
    return error;
  }

  /** Removes the {@link CompletionException}s that futures wrap around a failure. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }
}
