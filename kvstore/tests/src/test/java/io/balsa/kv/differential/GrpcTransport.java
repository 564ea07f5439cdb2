package io.balsa.kv.differential;

import com.google.protobuf.Message;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;

/** Sends operations over gRPC. */
final class GrpcTransport implements Transport {
  private final ManagedChannel channel;

  GrpcTransport(int port) {
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  @Override
  public Message call(Operation operation) {
    @SuppressWarnings("unchecked") // An operation has a request of its call's type.
    var method =
        (MethodDescriptor<Message, Message>) ApiServices.method(operation.call().fullName());
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return operation.call().isUnary()
        ? ClientCalls.blockingUnaryCall(channel, method, options, operation.request())
        : ClientCalls.blockingServerStreamingCall(channel, method, options, operation.request())
            .next();
  }

  @Override
  public WatchStream watch(StreamObserver<WatchResponse> responses) {
    StreamObserver<WatchRequest> requests = WatchGrpc.newStub(channel).watch(responses);
    return new WatchStream() {
      @Override
      public void send(Operation operation) {
        requests.onNext((WatchRequest) operation.request());
      }

      @Override
      public void close() {
        requests.onCompleted();
      }
    };
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
