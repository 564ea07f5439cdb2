package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The outcome of a call, as its client receives it. */
public record CallStatus(Code code, String text) {
  public static final CallStatus OK = new CallStatus(Code.OK, "");

  private static final Logger log = LoggerFactory.getLogger(CallStatus.class);

  public boolean isOk() {
    return code == Code.OK;
  }

  public static CallStatus of(KvError error) {
    return new CallStatus(error.code(), error.text());
  }

  /** Returns the status for a failed request. Logs an unexpected failure and returns INTERNAL without its details. */
  public static CallStatus of(Throwable failure) {
    Throwable cause = KvException.unwrap(failure);
    if (cause instanceof KvException expected) {
      return of(expected.error());
    }
    if (cause instanceof ResponseTooLargeException) {
      return new CallStatus(Code.RESOURCE_EXHAUSTED, "etcdserver: " + cause.getMessage());
    }
    if (cause instanceof StorageException.Retryable) {
      return of(KvError.NO_SPACE); // Snapshots and defragmentation need disk space.
    }
    if (cause instanceof NodeStoppedException) {
      return of(KvError.SERVER_STOPPED);
    }
    if (cause instanceof NoResponseException failed) {
      String outcome = failed.isOutcomeUnknown() ? "its outcome is unknown" : "it had no effect";
      return new CallStatus(
          Code.UNAVAILABLE,
          "etcdserver: can't forward the request (" + failed.getMessage() + "); " + outcome);
    }
    if (cause instanceof CallException failed) {
      return failed.status();
    }
    if (DataCorruptionException.findIn(cause).isPresent()) {
      log.error("a request has read damaged data; the client should use another member", cause);
      // Use UNAVAILABLE, the only code after which etcd's clients retry a read on another member.
      return new CallStatus(
          Code.UNAVAILABLE, "etcdserver: this member's data is damaged; use another member");
    }
    log.error("a request failed unexpectedly; the client received INTERNAL", cause);
    return new CallStatus(Code.INTERNAL, "internal error");
  }
}
