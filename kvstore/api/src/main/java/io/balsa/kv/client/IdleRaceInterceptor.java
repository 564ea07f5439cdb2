package io.balsa.kv.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * Replaces a call that was created while its channel entered idle mode. In gRPC-Java 1.85.1, the start of such a call
 * throws before anything is sent. A lock can't prevent this, because any of gRPC's threads may perform {@code enterIdle}.
 */
final class IdleRaceInterceptor implements ClientInterceptor {
  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new ForwardingClientCall<>() {
      private volatile ClientCall<Q, R> call = next.newCall(method, options);

      @Override
      protected ClientCall<Q, R> delegate() {
        return call;
      }

      @Override
      public void start(Listener<R> listener, Metadata headers) {
        try {
          call.start(listener, headers);
        } catch (IllegalStateException e) {
          if (!"Resolution is pending".equals(e.getMessage())) {
            throw e;
          }
          call = next.newCall(method, options);
          start(listener, headers);
        }
      }
    };
  }
}
