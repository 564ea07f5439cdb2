package io.balsa.examples.chaos.client;

import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends single lease keep-alives. Stateless. */
public final class KeepAlive {
  private static final long TIMEOUT_SECONDS = 2;

  private KeepAlive() {}

  /** Sends one keep-alive and returns the lease's remaining TTL, or 0 if the lease doesn't exist. */
  public static long once(MemberCalls member, long lease) {
    Response response = new Response(new CompletableFuture<>());
    StreamObserver<LeaseKeepAliveRequest> requests = member.leaseStream().leaseKeepAlive(response);
    try {
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      return response.ttl().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StatusRuntimeException failure) {
        throw failure;
      }
      throw new IllegalStateException("a keep-alive failed unexpectedly", e);
    } catch (TimeoutException e) {
      throw Status.DEADLINE_EXCEEDED.withCause(e).asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    } finally {
      requests.onError(Status.CANCELLED.withDescription("received the response").asException());
    }
  }

  private record Response(CompletableFuture<Long> ttl)
      implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      ttl.complete(response.getTTL());
    }

    @Override
    public void onError(Throwable error) {
      ttl.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {
      ttl.completeExceptionally(
          Status.UNAVAILABLE.withDescription("the stream ended").asRuntimeException());
    }
  }
}
