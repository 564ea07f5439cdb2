package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.rpc.CallStatus;

/** Observes all calls, including refused ones, for metrics, logs or traces. Called on any thread; must not block. */
public interface CallObserver {
  /** Returns the receiver of a new call's events. May only read the connection and the headers of the transport. */
  Events onStart(Rpc rpc, CallTransport transport);

  /** The events of one call. */
  @FunctionalInterface
  interface Events {
    Events IGNORED = (status, nanos) -> {};

    default void onRequest(Message request) {}

    default void onResponse(int bytes) {}

    /** Called once, with the duration of the call, before the client receives the status. */
    void onClose(CallStatus status, long nanos);
  }
}
