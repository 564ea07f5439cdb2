package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.rpc.GrpcErrors;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The standard gRPC health service. Like etcd, it reports only the health of the whole server, which is SERVING from
 * the moment the member is ready until it stops. gRPC's own implementation isn't used, because it can't end open
 * {@code Watch} calls, and these would delay the shutdown. Thread-safe; no method blocks.
 */
public final class HealthService extends HealthGrpc.HealthImplBase {
  /** The service name of the whole server. */
  private static final String ALL = "";

  // Guarded by this. The lock also serializes the calls on the observers, which aren't thread-safe.
  private final Map<StreamObserver<HealthCheckResponse>, String> watchers = new LinkedHashMap<>();
  private ServingStatus status = ServingStatus.NOT_SERVING;
  private boolean stopped;

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
    if (!request.getService().equals(ALL)) {
      observer.onError(Status.NOT_FOUND.withDescription("unknown service").asRuntimeException());
      return;
    }
    observer.onNext(answer(statusOf(ALL)));
    observer.onCompleted();
  }

  /** Accepts unknown service names, because clients may watch a service that doesn't exist yet. */
  @Override
  public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
    if (observer instanceof ServerCallStreamObserver<HealthCheckResponse> call) {
      call.setOnCancelHandler(() -> remove(observer));
    }
    add(observer, request.getService());
  }

  private synchronized void add(StreamObserver<HealthCheckResponse> observer, String service) {
    observer.onNext(answer(statusOf(service)));
    if (stopped) {
      observer.onError(GrpcErrors.of(KvError.SERVER_STOPPED));
    } else {
      watchers.put(observer, service);
    }
  }

  private synchronized void remove(StreamObserver<HealthCheckResponse> observer) {
    watchers.remove(observer);
  }

  /** Reports SERVING. Idempotent; has no effect after {@link #stop}. */
  public synchronized void serve() {
    if (!stopped) {
      publish(ServingStatus.SERVING);
    }
  }

  /** Reports NOT_SERVING and ends all {@code Watch} calls. Idempotent. */
  public synchronized void stop() {
    stopped = true;
    publish(ServingStatus.NOT_SERVING);
    for (StreamObserver<HealthCheckResponse> watcher : List.copyOf(watchers.keySet())) {
      watcher.onError(GrpcErrors.of(KvError.SERVER_STOPPED));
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
        watcher.getKey().onNext(answer(newStatus));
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
