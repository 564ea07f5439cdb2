package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts failures into the gRPC statuses that clients receive. */
public final class GrpcErrors {
  private static final Logger log = LoggerFactory.getLogger(GrpcErrors.class);

  private GrpcErrors() {}

  public static StatusRuntimeException of(KvError error) {
    return new StatusRuntimeException(
        Status.fromCodeValue(error.code().number()).withDescription(error.text()));
  }

  /** Ends a call that has not started. Returns the listener for gRPC. */
  public static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, Throwable reason) {
    call.close(of(reason).getStatus(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Returns the status for a failed request. Logs an unexpected failure and returns INTERNAL without its details. */
  public static StatusRuntimeException of(Throwable failure) {
    Throwable cause = KvException.unwrap(failure);
    if (cause instanceof KvException expected) {
      return of(expected.error());
    }
    if (cause instanceof ResponseTooLargeException) {
      return Status.RESOURCE_EXHAUSTED
          .withDescription("etcdserver: " + cause.getMessage())
          .asRuntimeException();
    }
    if (cause instanceof StorageException.Retryable) {
      return of(KvError.NO_SPACE); // Snapshots and defragmentation need disk space.
    }
    if (cause instanceof NodeStoppedException) {
      return of(KvError.SERVER_STOPPED);
    }
    if (cause instanceof NoResponseException failed) {
      String outcome = failed.isOutcomeUnknown() ? "its outcome is unknown" : "it had no effect";
      return Status.UNAVAILABLE
          .withDescription(
              "etcdserver: can't forward the request (" + failed.getMessage() + "); " + outcome)
          .asRuntimeException();
    }
    if (cause instanceof StatusRuntimeException status) {
      return status;
    }
    if (cause instanceof StatusException status) {
      return new StatusRuntimeException(status.getStatus());
    }
    if (DataCorruptionException.findIn(cause).isPresent()) {
      log.error("a request has read damaged data; the client should use another member", cause);
      // etcd's clients repeat a read on another member only after this code.
      return Status.UNAVAILABLE
          .withDescription("etcdserver: this member's data is damaged; use another member")
          .asRuntimeException();
    }
    log.error("a request failed unexpectedly; the client received INTERNAL", cause);
    return Status.INTERNAL.withDescription("internal error").asRuntimeException();
  }
}
