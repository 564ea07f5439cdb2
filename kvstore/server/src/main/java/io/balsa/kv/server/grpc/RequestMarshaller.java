package io.balsa.kv.server.grpc;

import com.google.common.base.Throwables;
import com.google.common.io.ByteStreams;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.rpc.CallException;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Objects;

/**
 * Passes a request on unread, because only its call knows how much of it may be read. gRPC closes the stream after the
 * call's listener has returned.
 */
record RequestMarshaller(Message prototype) implements Marshaller<Object> {
  /** A request that is still in gRPC's buffers. */
  record Unread(Message prototype, InputStream stream) {
    /**
     * Reads the request, and passes it to the call. An error fails the call instead of being thrown, because gRPC would log a
     * stack trace and respond with UNKNOWN.
     */
    void deliverTo(CallTransport.Listener call) {
      try {
        if (stream instanceof KnownLength) {
          byte[] bytes = new byte[stream.available()];
          ByteStreams.readFully(stream, bytes);
          call.onRequest(new EncodedRequest(prototype, bytes, false));
        } else {
          decompressTo(call);
        }
      } catch (IOException | RuntimeException e) {
        Status status = Status.fromThrowable(e);
        call.fail(
            status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                ? new CallException(
                    Code.RESOURCE_EXHAUSTED, String.valueOf(status.getDescription()))
                : EncodedRequest.malformed(Throwables.getRootCause(e)));
      }
    }

    /** Reads a compressed request. Its size is bounded, because gRPC's stream fails as soon as it exceeds the maximum message size. */
    private void decompressTo(CallTransport.Listener call) throws IOException {
      byte[] bytes = stream.readNBytes(EncodedRequest.UNCOUNTED_BYTES + 1);
      if (bytes.length > EncodedRequest.UNCOUNTED_BYTES) {
        if (!call.acceptsLargeInput()) {
          return;
        }
        bytes = new SequenceInputStream(new ByteArrayInputStream(bytes), stream).readAllBytes();
      }
      call.onRequest(new EncodedRequest(prototype, bytes, true));
    }
  }

  static RequestMarshaller of(Marshaller<?> generated) {
    return new RequestMarshaller(
        (Message)
            Objects.requireNonNull(((PrototypeMarshaller<?>) generated).getMessagePrototype()));
  }

  @Override
  public Object parse(InputStream stream) {
    return new Unread(prototype, stream);
  }

  @Override
  public InputStream stream(Object request) {
    throw new UnsupportedOperationException("a server can't send requests");
  }
}
