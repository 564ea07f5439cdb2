package io.balsa.kv.simulator.client;

import io.balsa.kv.rpc.CallStatus;
import java.util.function.Consumer;

/** The client's side of a stream of responses. Neither method is called after {@link SimCall#cancel}. */
public interface Receiver<R> {

  void onResponse(R response);

  void onClose(CallStatus status);

  static <R> Receiver<R> of(Consumer<R> responses, Consumer<CallStatus> close) {
    return new Receiver<>() {
      @Override
      public void onResponse(R response) {
        responses.accept(response);
      }

      @Override
      public void onClose(CallStatus status) {
        close.accept(status);
      }
    };
  }
}
