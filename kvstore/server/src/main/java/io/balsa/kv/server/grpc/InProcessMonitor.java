package io.balsa.kv.server.grpc;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Like {@link ResponseMonitor}, for clients in this JVM: ends streams with unread responses while memory is scarce. Thread-safe. */
final class InProcessMonitor implements ServerInterceptor {
  private final Set<Stream<?>> streams = ConcurrentHashMap.newKeySet();

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> listener = next.startCall(call, headers);
    if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
      return listener;
    }
    Stream<Q> stream = new Stream<>(call, (GrpcCall.Events<Q>) listener);
    streams.add(stream);
    return stream;
  }

  void checkProgress(ClientMemory memory) {
    if (!memory.responses().isFull() && memory.responses().waiting() == 0) {
      return;
    }
    for (Stream<?> stream : streams) {
      if (!stream.call.isReady()
          && stream.stalledChecks.incrementAndGet() == ResponseMonitor.STALLED_CHECKS_MAX) {
        memory.rejections().add(Reason.SLOW_RESPONSE, () -> "ended a call of a client in this JVM");
        stream.events.fail(
            new CallException(
                Code.UNAVAILABLE,
                "the client doesn't read its responses, and others need their memory"));
      }
    }
  }

  private final class Stream<Q> extends SimpleForwardingServerCallListener<Q> {
    final ServerCall<Q, ?> call;
    final GrpcCall.Events<Q> events;
    final AtomicInteger stalledChecks = new AtomicInteger();

    Stream(ServerCall<Q, ?> call, GrpcCall.Events<Q> events) {
      super(events);
      this.call = call;
      this.events = events;
    }

    @Override
    public void onReady() {
      stalledChecks.set(0);
      super.onReady();
    }

    @Override
    public void onCancel() {
      streams.remove(this);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      streams.remove(this);
      super.onComplete();
    }
  }
}
