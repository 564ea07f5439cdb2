package io.balsa.kv.ctl.client;

import com.google.common.util.concurrent.ListenableFuture;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Connects to a cluster before the first request. The time limit of the request then doesn't include the TLS handshake, which
 * takes seconds in a new JVM on a slow machine, and a failure names the reason for each endpoint. Stateless.
 */
final class Connector {
  private Connector() {}

  /**
   * Returns a channel that is connected to the first member that serves clients.
   *
   * @param timeout limits the connection to the first member, and then a second attempt with all members
   * @throws StatusRuntimeException if no member responds
   */
  static ManagedChannel connect(Endpoint endpoint, List<String> urls, Duration timeout) {
    ManagedChannel channel = endpoint.connect(urls);
    boolean isConnected = false;
    try {
      isConnected =
          awaitConnection(channel, timeout) && (urls.size() == 1 || isServing(channel, timeout));
    } catch (InterruptedException e) {
      throw interrupted();
    } finally {
      if (!isConnected) {
        channel.shutdownNow();
      }
    }
    if (isConnected) {
      return channel;
    }
    Map<String, String> failures = failures(endpoint, urls, timeout);
    List<String> responding = urls.stream().filter(url -> !failures.containsKey(url)).toList();
    if (responding.isEmpty()) {
      throw Status.UNAVAILABLE
          .withDescription(CallFailure.NOT_CONNECTED + describe(failures))
          .asRuntimeException();
    }
    return endpoint.connect(responding);
  }

  /** A member that hasn't caught up since its start accepts connections, but refuses all calls. */
  private static boolean isServing(ManagedChannel channel, Duration timeout) {
    try {
      return HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
              .check(HealthCheckRequest.getDefaultInstance())
              .getStatus()
          != ServingStatus.NOT_SERVING;
    } catch (StatusRuntimeException e) {
      return true; // A proxy may lack this service. The first request reports any other failure.
    }
  }

  private static StatusRuntimeException interrupted() {
    Thread.currentThread().interrupt();
    return Status.CANCELLED.withDescription("interrupted").asRuntimeException();
  }

  /** Returns whether the channel is connected. Returns early if all members refuse the connection. */
  private static boolean awaitConnection(ManagedChannel channel, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    ConnectivityState state = channel.getState(true);
    while (state != ConnectivityState.READY && state != ConnectivityState.TRANSIENT_FAILURE) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      if (!changed.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return false;
      }
      state = channel.getState(true);
    }
    return state == ConnectivityState.READY;
  }

  /** Asks all members at the same time. Returns the URLs that don't respond, with the reasons. */
  private static Map<String, String> failures(
      Endpoint endpoint, List<String> urls, Duration timeout) {
    Map<String, ManagedChannel> channels = new LinkedHashMap<>();
    Map<String, ListenableFuture<StatusResponse>> answers = new LinkedHashMap<>();
    Map<String, String> failures = new LinkedHashMap<>();
    try {
      urls.stream().distinct().forEach(url -> channels.put(url, endpoint.connect(url)));
      for (Map.Entry<String, ManagedChannel> member : channels.entrySet()) {
        var unused =
            answers.put(
                member.getKey(),
                MaintenanceGrpc.newFutureStub(member.getValue())
                    .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .status(StatusRequest.getDefaultInstance()));
      }
      for (Map.Entry<String, ListenableFuture<StatusResponse>> answer : answers.entrySet()) {
        try {
          var unused = answer.getValue().get();
        } catch (ExecutionException e) {
          Status status = Status.fromThrowable(e);
          if (status.getCode() == Status.Code.UNAVAILABLE) {
            failures.put(answer.getKey(), CallFailure.reason(status));
          } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            failures.put(answer.getKey(), "no response: is this the client port of a member?");
          } // Any other error is a response.
        }
      }
      return failures;
    } catch (InterruptedException e) {
      throw interrupted();
    } finally {
      channels.values().forEach(ManagedChannel::shutdownNow);
    }
  }

  /** Names each reason once. */
  private static String describe(Map<String, String> failures) {
    Map<String, String> urls = new LinkedHashMap<>();
    failures.forEach((url, reason) -> urls.merge(reason, url, (some, next) -> some + ", " + next));
    return String.join(
        "; ",
        urls.entrySet().stream().map(same -> same.getValue() + ": " + same.getKey()).toList());
  }
}
