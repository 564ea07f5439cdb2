package io.balsa.examples.chaos.client;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.util.Set;

/**
 * Determines whether a failed call certainly had no effect. If in doubt, the call's outcome counts as unknown, so that
 * the checks report no false violations.
 */
public final class Failures {
  private static final String SERVER_PREFIX = "etcdserver: ";
  private static final String NOT_READY = "balsa: this member isn't ready";

  /** An etcd error message with one of these codes means that the server didn't apply the request. */
  private static final Set<Status.Code> REJECTION_CODES =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE,
          Status.Code.NOT_FOUND,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.PERMISSION_DENIED);

  private Failures() {}

  /** Returns whether it is certain that the call had no effect and will have none later. */
  public static boolean hadNoEffect(StatusRuntimeException failure) {
    return wasRejected(failure.getStatus()) || wasNeverSent(failure);
  }

  private static boolean wasRejected(Status status) {
    String text = status.getDescription();
    return text != null
        && (text.startsWith(NOT_READY)
            || (text.startsWith(SERVER_PREFIX) && REJECTION_CODES.contains(status.getCode())));
  }

  /** Returns whether the call failed because the client couldn't connect. */
  private static boolean wasNeverSent(StatusRuntimeException failure) {
    if (failure.getStatus().getCode() != Status.Code.UNAVAILABLE) {
      return false;
    }
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException) {
        return true;
      }
    }
    return false;
  }

  /** Returns the error as one short line. */
  public static String text(StatusRuntimeException failure) {
    Status status = failure.getStatus();
    return status.getDescription() == null
        ? status.getCode().toString()
        : status.getCode() + " " + status.getDescription();
  }
}
