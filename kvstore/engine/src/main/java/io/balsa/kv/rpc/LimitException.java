package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.rpc.ClientRejections.Reason;

/** Fails a call with etcd's "too many requests". Many limits share this error, so the exception names its limit for {@link ClientRejections}. */
public final class LimitException extends KvException {
  private static final long serialVersionUID = 1L;

  private final Reason reason;

  public LimitException(Reason reason) {
    super(KvError.TOO_MANY_REQUESTS);
    this.reason = reason;
  }

  Reason reason() {
    return reason;
  }
}
