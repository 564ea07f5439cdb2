package io.balsa.kv.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * Counts large headers of calls towards the memory for requests. Headers stay in memory until the call ends. Rejects a
 * call if its headers don't fit. Thread-safe.
 */
public final class HeaderMemory implements ServerInterceptor {
  /** The maximum size of a gRPC call's headers, as in etcd. */
  public static final int GRPC_HEADER_BYTES_MAX = 16 << 20;

  /** The maximum size of an HTTP/1.1 request's headers, as in etcd. */
  public static final int HTTP_HEADER_BYTES_MAX = 1 << 20;

  /** Smaller headers reserve no memory, because they need no more than the call itself. */
  private static final int UNCOUNTED_BYTES = 16 << 10;

  private final MemoryBudget requests;

  public HeaderMemory(MemoryBudget requests) {
    this.requests = requests;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    // The size of the received frames doesn't show which headers are large: with HPACK's dynamic
    // table, a single byte can stand for a header of 4 KiB.
    long bytes = 0;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
      bytes += nameOrValue.length;
    }
    if (bytes <= UNCOUNTED_BYTES) {
      return next.startCall(call, headers);
    }
    MemoryBudget.Reservation memory = requests.open();
    if (!memory.tryExtend(bytes)) {
      memory.close();
      call.close(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "etcdserver: this member has no memory for %d bytes of headers".formatted(bytes)),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onComplete() {
        memory.close();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        memory.close();
        super.onCancel();
      }
    };
  }
}
