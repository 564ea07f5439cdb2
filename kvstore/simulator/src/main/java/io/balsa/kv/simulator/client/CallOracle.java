package io.balsa.kv.simulator.client;

import com.google.protobuf.Message;
import io.balsa.kv.rpc.CallStatus;

/** Observes each attempt of each call to a cluster. An exception fails the run. */
public interface CallOracle {

  /** Called when the client starts the call, before its first request. */
  default void onStart(SimCall call) {}

  /** Called just before the member receives a request. */
  default void onRequest(SimCall call, Message request) {}

  /** Called at the instant at which the member sends a response. The client may never receive it. */
  default void onSend(SimCall call, Message response) {}

  /** Called when the member sends a status, notices that the client is gone (CANCELLED), or closes its port. */
  default void onMemberEnd(SimCall call, CallStatus status) {}

  /** Called just before the client receives a response. */
  default void onResponse(SimCall call, Message response) {}

  /** Called once, when the call ends for the client. The member may still receive its requests afterwards. */
  default void onEnd(SimCall call, CallStatus status) {}
}
