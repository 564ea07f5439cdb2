package io.balsa.kv.client;

import io.balsa.kv.api.KvError;
import io.grpc.Metadata;
import io.grpc.Status;

/** Interprets the failures of {@link StoreClient}, also inside the exceptions of futures. Stateless. */
public final class StoreErrors {
  /** A trailer that the client adds if the request hasn't left this process. */
  static final Metadata.Key<String> NOT_SENT =
      Metadata.Key.of("balsa-not-sent", Metadata.ASCII_STRING_MARSHALLER);

  private StoreErrors() {}

  /** Returns whether a member has responded with this error. */
  public static boolean is(Throwable failure, KvError error) {
    return error.matches(String.valueOf(Status.fromThrowable(failure).getDescription()));
  }

  /** Returns whether the failure {@linkplain KvError#concernsMember concerns the member}, and not the request. */
  public static boolean concernsMember(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    return KvError.concernsMember(
        KvError.Code.of(status.getCode().value()), String.valueOf(status.getDescription()));
  }

  /** Returns whether the member or its cluster didn't serve the call, so that another member or a later call may succeed. */
  public static boolean isUnavailable(Throwable failure) {
    Status.Code code = Status.fromThrowable(failure).getCode();
    return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
  }

  /**
   * Returns whether a failed write may have been applied, or may be applied later. Otherwise, it had no effect.
   *
   * <p>This doesn't hold for Lock and Campaign, which write a key and then wait. Whatever their failure, even a denied
   * permission, the key may remain until its lease ends. Revoke the lease to remove it.
   */
  public static boolean isOutcomeUnknown(Throwable failure) {
    Metadata trailers = Status.trailersFromThrowable(failure);
    if (trailers != null && trailers.containsKey(NOT_SENT)) {
      return false;
    }
    Status status = Status.fromThrowable(failure);
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE, NOT_FOUND -> false;
      case UNAUTHENTICATED, PERMISSION_DENIED -> false;
      case UNAVAILABLE -> !is(failure, KvError.NOT_READY);
      default -> true;
    };
  }

  static boolean needsLogin(Throwable failure) {
    return is(failure, KvError.INVALID_AUTH_TOKEN)
        || is(failure, KvError.AUTH_OLD_REVISION)
        || is(failure, KvError.USER_EMPTY);
  }
}
