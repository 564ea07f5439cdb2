package io.balsa.kv.simulator.client;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.rpc.CallStatus;
import io.grpc.Status;

/** What a client may conclude from the status of a call. Stateless. */
public final class Statuses {

  /** The status of a call without a connection. A member that isn't ready sends the same text to etcd's Go client. */
  static final CallStatus NOT_CONNECTED =
      new CallStatus(Code.UNAVAILABLE, "there is no connection available");

  static final CallStatus BROKEN = new CallStatus(Code.UNAVAILABLE, "connection reset");
  static final CallStatus CANCELLED = new CallStatus(Code.CANCELLED, "cancelled by the client");
  static final CallStatus DEADLINE =
      new CallStatus(Code.DEADLINE_EXCEEDED, "the client's deadline has passed");

  private Statuses() {}

  public static boolean is(CallStatus status, KvError... errors) {
    for (KvError error : errors) {
      if (error.matches(status.text())) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a call that has failed with this status may have had an effect, or may have one later. */
  public static boolean isOutcomeUnknown(Rpc rpc, CallStatus status) {
    if (status.isOk() || isRefusal(status)) {
      return false;
    }
    if (rpc == Rpc.LOCK || rpc == Rpc.CAMPAIGN) {
      return true; // These calls write a key before they wait.
    }
    // The store promises that a call with one of these errors had no effect, although the Java
    // client doesn't rely on that.
    if (is(
        status,
        KvError.NOT_PROPOSED,
        KvError.NO_SPACE,
        KvError.PREFIX_QUOTA_EXCEEDED,
        KvError.TOO_MANY_REQUESTS,
        KvError.TOO_MANY_LEASES,
        KvError.STANDBY)) {
      return false;
    }
    return StoreErrors.isOutcomeUnknown(
        Status.fromCodeValue(status.code().number()).withDescription(status.text()).asException());
  }

  /** Returns whether no handler has received the call, and another member may serve it. */
  static boolean isRefusal(CallStatus status) {
    return status.equals(NOT_CONNECTED) || is(status, KvError.NOT_READY, KvError.NO_LEADER);
  }

  static boolean needsOtherMember(CallStatus status) {
    return KvError.concernsMember(status.code(), status.text());
  }

  static boolean needsLogin(CallStatus status) {
    return is(status, KvError.INVALID_AUTH_TOKEN, KvError.AUTH_OLD_REVISION, KvError.USER_EMPTY);
  }
}
