package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.rpc.AbortableCall;
import io.balsa.kv.rpc.GrpcErrors;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Rejects calls with the metadata {@code hasleader: true} while this member knows no leader, and ends their open
 * streams when the member has lost its leader. The client then continues at another member. Thread-safe.
 */
public final class RequireLeaderInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * How long streams remain open without a leader, in election timeouts. Most elections end earlier. etcd ends the
   * streams after two to three timeouts.
   */
  private static final int STREAM_TIMEOUTS = 2;

  /**
   * The same for keep-alive streams. They end earlier than in etcd, because the client's leases expire unless the
   * client renews them at another member in time.
   */
  private static final int KEEP_ALIVE_TIMEOUTS = 1;

  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();

  private final BooleanSupplier hasLeader;
  private final OpenStreams streams;
  private final OpenStreams keepAlives;

  public RequireLeaderInterceptor(BooleanSupplier hasLeader, Duration electionTimeout) {
    this(
        hasLeader,
        electionTimeout,
        delay -> CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS));
  }

  /** @param timer returns an executor that runs tasks after a delay */
  RequireLeaderInterceptor(
      BooleanSupplier hasLeader, Duration electionTimeout, Function<Duration, Executor> timer) {
    this.hasLeader = hasLeader;
    this.streams = new OpenStreams(timer.apply(electionTimeout.multipliedBy(STREAM_TIMEOUTS)));
    this.keepAlives =
        new OpenStreams(timer.apply(electionTimeout.multipliedBy(KEEP_ALIVE_TIMEOUTS)));
  }

  /** Must be called after each change of the leader, by one thread at a time. */
  public void onLeaderChange() {
    streams.onLeaderChange();
    keepAlives.onLeaderChange();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!"true".equals(headers.get(HAS_LEADER))) {
      return next.startCall(call, headers);
    }
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    if (method.getType() != MethodDescriptor.MethodType.UNARY) {
      OpenStreams open = method.getFullMethodName().equals(KEEP_ALIVE) ? keepAlives : streams;
      return open.start(new AbortableCall<>(call), headers, next);
    }
    if (hasLeader.getAsBoolean()) {
      return next.startCall(call, headers);
    }
    call.close(GrpcErrors.of(KvError.NO_LEADER).getStatus(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** The open streams that end after the same time without a leader. */
  private final class OpenStreams {
    private final Executor afterTimeout;
    private final Set<AbortableCall<?, ?>> calls = ConcurrentHashMap.newKeySet();

    /** Identifies the current time without a leader; null while there is a leader. */
    private volatile @Nullable Object leaderLoss;

    /** @param afterTimeout runs tasks when the streams may no longer remain open without a leader */
    OpenStreams(Executor afterTimeout) {
      this.afterTimeout = afterTimeout;
    }

    <Q, R> ServerCall.Listener<Q> start(
        AbortableCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      // Added before the check, so that the stream also ends if the leader is lost after the check.
      calls.add(call);
      if (!hasLeader.getAsBoolean()) {
        calls.remove(call);
        call.abort(KvError.NO_LEADER.exception());
        return new ServerCall.Listener<>() {};
      }
      return new SimpleForwardingServerCallListener<>(
          call.listener(next.startCall(call, headers))) {
        @Override
        public void onCancel() {
          calls.remove(call);
          super.onCancel();
        }

        @Override
        public void onComplete() {
          calls.remove(call);
          super.onComplete();
        }
      };
    }

    void onLeaderChange() {
      if (hasLeader.getAsBoolean()) {
        leaderLoss = null;
      } else if (leaderLoss == null) {
        Object loss = new Object();
        leaderLoss = loss;
        afterTimeout.execute(
            () -> {
              if (leaderLoss == loss) {
                calls.forEach(call -> call.abort(KvError.NO_LEADER.exception()));
              }
            });
      }
    }
  }
}
