package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;

/**
 * Fails a call with a status that isn't one of etcd's errors, or that another member has returned. Has no stack trace,
 * because such failures are expected.
 */
public final class CallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Code code;
  private final String text;

  public CallException(Code code, String text) {
    super(code + ": " + text, null, false, false);
    this.code = code;
    this.text = text;
  }

  /** Appends details to the text of an error. Only for Balsa's own errors, because clients compare the whole text of etcd's errors. */
  public CallException(KvError error, String details) {
    this(error.code(), error.text() + ": " + details);
  }

  public CallStatus status() {
    return new CallStatus(code, text);
  }
}
