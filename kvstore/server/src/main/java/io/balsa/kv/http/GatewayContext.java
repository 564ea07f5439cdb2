package io.balsa.kv.http;

import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.io.InputStream;

/**
 * Passes the client and the response memory of an HTTP request to the in-process gRPC call that serves it. The gateway,
 * not the call, releases the memory, because the call ends before its response is converted to JSON and sent.
 */
final class GatewayContext implements ServerInterceptor {
  /** A response is in memory four times: encoded, in the in-process transport, as a parsed message, and as JSON. */
  private static final int COPIES = 4;

  private static final Metadata.Key<MemoryBudget.Reservation> RESERVATION =
      Metadata.Key.of(
          "balsa-response-memory-bin", new ByReference<>(MemoryBudget.Reservation.class));

  private static final Metadata.Key<ClientId> CLIENT =
      Metadata.Key.of("balsa-client-bin", new ByReference<>(ClientId.class));

  static void attach(Metadata metadata, MemoryBudget.Reservation reservation) {
    metadata.put(RESERVATION, reservation);
  }

  /** Adds the client to the metadata, and returns the metadata. */
  static Metadata addClient(ClientId client, Metadata metadata) {
    metadata.put(CLIENT, client);
    return metadata;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MemoryBudget.Reservation reservation = headers.get(RESERVATION);
    ClientId client = headers.get(CLIENT);
    if (reservation == null || client == null) {
      return next.startCall(call, headers);
    }
    Context context = client.asOrigin(ResponseMemory.share(reservation, COPIES));
    return Contexts.interceptCall(context, call, headers, next);
  }

  /** Passes the object itself, because the in-process transport doesn't serialize metadata. */
  private record ByReference<T>(Class<T> type) implements Metadata.BinaryStreamMarshaller<T> {
    @Override
    public InputStream toStream(T value) {
      return new Reference(value);
    }

    @Override
    public T parseStream(InputStream stream) {
      if (stream instanceof Reference reference) {
        return type.cast(reference.value);
      }
      throw new IllegalArgumentException("only the gateway may set this header");
    }
  }

  private static final class Reference extends InputStream {
    private final Object value;

    Reference(Object value) {
      this.value = value;
    }

    @Override
    public int read() {
      return -1;
    }
  }
}
