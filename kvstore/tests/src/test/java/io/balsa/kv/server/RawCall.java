package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A call of any method whose headers, requests and half-close are sent separately. Reads responses only on demand. */
final class RawCall {
  /** Keeps all fields of a message as unknown fields. */
  private static final MethodDescriptor.Marshaller<Message> ANY =
      ProtoUtils.marshaller(Empty.getDefaultInstance());

  private final ClientCall<Message, Message> call;
  private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

  /** Sends the headers. */
  RawCall(AuthClient client, String method) {
    call =
        client
            .channel()
            .newCall(
                MethodDescriptor.newBuilder(ANY, ANY)
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .setFullMethodName(method)
                    .build(),
                CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Message response) {
            received.add(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            received.add(status);
          }
        },
        new Metadata());
  }

  RawCall send(Message request) {
    call.sendMessage(request);
    return this;
  }

  RawCall halfClose() {
    call.halfClose();
    return this;
  }

  /** Returns the next response, or the {@link Status} with which the call has ended. */
  Object next() throws InterruptedException {
    call.request(1);
    Object next = received.poll(30, TimeUnit.SECONDS);
    assertThat(next).as("a response or the end of the call").isNotNull();
    return next;
  }

  <T extends Message> T next(T type) throws Exception {
    Object next = next();
    assertThat(next).isInstanceOf(Message.class);
    @SuppressWarnings("unchecked")
    T parsed = (T) type.getParserForType().parseFrom(((Message) next).toByteString());
    return parsed;
  }

  /** Skips all remaining responses. */
  Status end() throws InterruptedException {
    Object next = next();
    while (!(next instanceof Status)) {
      next = next();
    }
    return (Status) next;
  }
}
