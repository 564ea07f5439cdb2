package io.balsa.kv.differential;

import com.google.protobuf.Message;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.stub.StreamObserver;

/** Carries operations without symbols to one server. Not thread-safe. */
interface Transport extends AutoCloseable {
  int TIMEOUT_SECONDS = 30;

  /** Returns the first response of a new call, or throws an {@link io.grpc.StatusRuntimeException}. */
  Message call(Operation operation);

  WatchStream watch(StreamObserver<WatchResponse> responses);

  @Override
  void close();

  /** The sending side of a watch stream. */
  interface WatchStream {
    void send(Operation operation);

    void close();
  }
}
