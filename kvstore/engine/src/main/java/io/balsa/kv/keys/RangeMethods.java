package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeStreamResponse;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.rpc.wire.WireMarshaller;
import io.balsa.kv.rpc.wire.WireMessage;
import io.balsa.kv.state.range.EncodedRange;
import io.grpc.Attributes;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Replaces the generated methods of the KV service that read ranges. The handlers learn which client has sent the
 * request, and the responses of Range and RangeStream are already encoded.
 */
final class RangeMethods {
  private static final MethodDescriptor<RangeRequest, EncodedRange> RANGE =
      KVGrpc.getRangeMethod().toBuilder(
              KVGrpc.getRangeMethod().getRequestMarshaller(),
              new WireMarshaller<EncodedRange>(RangeMessage::new, 1 << 10))
          .build();

  private static final MethodDescriptor<RangeRequest, EncodedRange> RANGE_STREAM =
      KVGrpc.getRangeStreamMethod().toBuilder(
              KVGrpc.getRangeStreamMethod().getRequestMarshaller(),
              new WireMarshaller<>(StreamMessage::new, 1 << 10))
          .build();

  private RangeMethods() {}

  /** Handles a request. */
  @FunctionalInterface
  interface Handler<Q, R> {
    /** @param connection the attributes of the client's connection */
    void handle(Q request, StreamObserver<R> observer, Attributes connection);
  }

  static ServerServiceDefinition in(
      ServerServiceDefinition generated,
      Handler<RangeRequest, EncodedRange> range,
      Handler<RangeRequest, EncodedRange> rangeStream,
      Handler<TxnRequest, TxnResponse> txn) {
    List<ServerMethodDefinition<?, ?>> methods =
        List.of(
            unary(RANGE, range),
            serverStreaming(RANGE_STREAM, rangeStream),
            unary(KVGrpc.getTxnMethod(), txn));
    Map<String, ServerMethodDefinition<?, ?>> byName = new LinkedHashMap<>();
    Stream.concat(generated.getMethods().stream(), methods.stream())
        .forEach(method -> byName.put(method.getMethodDescriptor().getFullMethodName(), method));
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(generated.getServiceDescriptor().getName())
            .setSchemaDescriptor(generated.getServiceDescriptor().getSchemaDescriptor());
    byName.values().forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(descriptor.build());
    byName.values().forEach(bound::addMethod);
    return bound.build();
  }

  private static <Q, R> ServerMethodDefinition<Q, R> unary(
      MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    return ServerMethodDefinition.create(
        method,
        (call, headers) ->
            ServerCalls.<Q, R>asyncUnaryCall(
                    (request, observer) -> handler.handle(request, observer, call.getAttributes()))
                .startCall(call, headers));
  }

  private static <Q, R> ServerMethodDefinition<Q, R> serverStreaming(
      MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    return ServerMethodDefinition.create(
        method,
        (call, headers) ->
            ServerCalls.<Q, R>asyncServerStreamingCall(
                    (request, observer) -> handler.handle(request, observer, call.getAttributes()))
                .startCall(call, headers));
  }

  /** A range response that writes its parts directly, because {@link ByteString#writeTo} would copy them first. */
  private record RangeMessage(EncodedRange range) implements WireMessage {
    @Override
    public int size() {
      return range.size();
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      for (ByteString part : range.parts()) {
        target.writeRawBytes(part);
      }
    }
  }

  /** A {@link RangeStreamResponse}, whose only field is the range response. */
  private record StreamMessage(EncodedRange range) implements WireMessage {
    @Override
    public int size() {
      int rangeBytes = range.size();
      return Math.addExact(
          CodedOutputStream.computeTagSize(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER)
              + CodedOutputStream.computeUInt32SizeNoTag(rangeBytes),
          rangeBytes);
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      target.writeTag(
          RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      target.writeUInt32NoTag(range.size());
      new RangeMessage(range).writeTo(target);
    }
  }
}
