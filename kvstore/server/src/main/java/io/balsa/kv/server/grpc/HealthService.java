package io.balsa.kv.server.grpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Fitness;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.request.Feature;
import io.balsa.kv.rpc.CallException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The standard gRPC health service. Like etcd, it reports only the health of the whole server, which is SERVING while
 * the member is fit to serve. gRPC's own implementation isn't used, because it can't end open
 * {@code Watch} calls, and these would delay the shutdown. Thread-safe; no method blocks.
 */
public final class HealthService implements Feature {
  /** The service name of the whole server. */
  private static final String ALL = "";

  // The open Watch calls, each with the name of its watched service. Guarded by this.
  private final Map<StreamCall<HealthCheckResponse>, String> watchers = new LinkedHashMap<>();
  private ServingStatus status = ServingStatus.NOT_SERVING;
  private boolean stopped;

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.HEALTH_CHECK, this::check);
    handlers.stream(Rpc.HEALTH_WATCH, this::watch);
  }

  private CompletableFuture<HealthCheckResponse> check(HealthCheckRequest request, Call call) {
    if (!request.getService().equals(ALL)) {
      throw new CallException(Code.NOT_FOUND, "unknown service");
    }
    return CompletableFuture.completedFuture(answer(statusOf(ALL)));
  }

  /** Serves a health {@code Watch} call. Accepts unknown service names, because clients may watch a service that doesn't exist yet. */
  private void watch(HealthCheckRequest request, StreamCall<HealthCheckResponse> call) {
    add(call, request.getService());
    call.onEnd(() -> remove(call));
  }

  private synchronized void add(StreamCall<HealthCheckResponse> call, String service) {
    call.send(answer(statusOf(service)));
    if (stopped) {
      call.fail(KvError.SERVER_STOPPED.exception());
    } else {
      watchers.put(call, service);
    }
  }

  private synchronized void remove(StreamCall<HealthCheckResponse> call) {
    watchers.remove(call);
  }

  /** Updates the health status. Must be called whenever the member's ability to serve changes. No effect after {@link #endStreams}. */
  public synchronized void onChange(Fitness.State state) {
    if (!stopped) {
      publish(state == Fitness.State.FIT ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
    }
  }

  /** Reports NOT_SERVING and ends all {@code Watch} calls. Idempotent. */
  @Override
  public synchronized void endStreams() {
    stopped = true;
    publish(ServingStatus.NOT_SERVING);
    for (StreamCall<HealthCheckResponse> watcher : List.copyOf(watchers.keySet())) {
      watcher.fail(KvError.SERVER_STOPPED.exception());
    }
    watchers.clear();
  }

  private void publish(ServingStatus newStatus) {
    if (status == newStatus) {
      return;
    }
    status = newStatus;
    for (var watcher : List.copyOf(watchers.entrySet())) {
      if (watcher.getValue().equals(ALL)) {
        watcher.getKey().send(answer(newStatus));
      }
    }
  }

  private synchronized ServingStatus statusOf(String service) {
    return service.equals(ALL) ? status : ServingStatus.SERVICE_UNKNOWN;
  }

  private static HealthCheckResponse answer(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }
}
