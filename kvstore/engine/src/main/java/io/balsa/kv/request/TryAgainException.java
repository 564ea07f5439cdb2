package io.balsa.kv.request;

import io.balsa.kv.api.KvError;

/** Ends an attempt that had no effect or is idempotent, so that {@link RequestRouter#retrying} repeats it. */
public final class TryAgainException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final KvError errorAtTimeout;

  public TryAgainException(KvError errorAtTimeout) {
    super(null, null, false, /* writableStackTrace= */ false);
    this.errorAtTimeout = errorAtTimeout;
  }
}
