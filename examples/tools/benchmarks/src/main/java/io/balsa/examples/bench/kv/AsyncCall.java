package io.balsa.examples.bench.kv;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/** Calls that cost the load generator less than those of gRPC's stubs. */
public final class AsyncCall {
  private AsyncCall() {}

  /** Reads as much of a response as the benchmark needs. */
  @FunctionalInterface
  public interface Decoder<A> extends MethodDescriptor.Marshaller<A> {
    A decode(InputStream response) throws IOException;

    @Override
    default A parse(InputStream response) {
      try {
        return decode(response);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    default InputStream stream(A value) {
      throw new UnsupportedOperationException("only responses are supported");
    }
  }

  /** Returns the method with another decoder for its responses. */
  public static <Q, A> MethodDescriptor<Q, A> decoding(
      MethodDescriptor<Q, ?> method, Decoder<A> decoder) {
    return method.toBuilder(method.getRequestMarshaller(), decoder).build();
  }

  /** Starts a call with one request. Passes all responses and the final status on the connection's thread. */
  public static <Q, A> void start(
      ManagedChannel channel,
      MethodDescriptor<Q, A> method,
      Q request,
      Consumer<A> onResponse,
      Consumer<Status> onEnd) {
    ClientCall<Q, A> call = open(channel, method, onResponse, onEnd);
    call.sendMessage(request);
    call.halfClose();
  }

  /** Like {@link #start}, but the caller sends the requests and ends the call. */
  public static <Q, A> ClientCall<Q, A> open(
      ManagedChannel channel,
      MethodDescriptor<Q, A> method,
      Consumer<A> onResponse,
      Consumer<Status> onEnd) {
    ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A response) {
            onResponse.accept(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            onEnd.accept(status);
          }
        },
        new Metadata());
    // A unary call requests two responses, like gRPC's stubs, to detect an extra one.
    // In a stream, a request for each response would cost more than reading the response.
    call.request(method.getType().serverSendsOneMessage() ? 2 : Integer.MAX_VALUE);
    return call;
  }
}
