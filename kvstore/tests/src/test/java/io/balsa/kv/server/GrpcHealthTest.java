package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The gRPC health service from the start of a member to its stop. */
@Timeout(120)
@Tag("slow")
final class GrpcHealthTest {
  @TempDir private Path dir;

  @Test
  void healthIsServingFromReadyUntilStop() throws Exception {
    try (Cluster cluster = TestClusters.startFirstOf(dir, 3);
        StoreClient own = StoreClient.builder(List.of(cluster.member(0).clientUrl())).build()) {
      Channel client = own.channel(); // Other clients get no connection yet.
      BlockingQueue<Object> received = watch(client, "");
      assertThat(next(received)).isEqualTo(ServingStatus.NOT_SERVING);
      assertThat(check(client, "")).isEqualTo(ServingStatus.NOT_SERVING);

      cluster.startAll();
      assertThat(next(received)).isEqualTo(ServingStatus.SERVING);
      assertThat(check(client, "")).isEqualTo(ServingStatus.SERVING);

      cluster.member(0).stop();
      assertThat(next(received)).isEqualTo(ServingStatus.NOT_SERVING);
      assertThat(next(received)).isEqualTo(KvError.SERVER_STOPPED.text());
      assertThat(received).isEmpty();
    }
  }

  @Test
  void healthOfSingleServiceIsUnknown() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      Channel client = member.channel();
      assertThatThrownBy(() -> check(client, "etcdserverpb.KV"))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.NOT_FOUND));
      BlockingQueue<Object> received = watch(client, "etcdserverpb.KV");
      assertThat(next(received)).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
      cluster.member(0).stop();
      assertThat(next(received)).isEqualTo(KvError.SERVER_STOPPED.text());
    }
  }

  private static ServingStatus check(Channel client, String service) {
    return HealthGrpc.newBlockingStub(client)
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .check(HealthCheckRequest.newBuilder().setService(service).build())
        .getStatus();
  }

  /** Returns a queue that receives each status, and finally the description of the error. */
  private static BlockingQueue<Object> watch(Channel client, String service) {
    BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    HealthGrpc.newStub(client)
        .watch(
            HealthCheckRequest.newBuilder().setService(service).build(),
            new StreamObserver<HealthCheckResponse>() {
              @Override
              public void onNext(HealthCheckResponse response) {
                received.add(response.getStatus());
              }

              @Override
              public void onError(Throwable failure) {
                received.add(String.valueOf(Status.fromThrowable(failure).getDescription()));
              }

              @Override
              public void onCompleted() {
                received.add("completed");
              }
            });
    return received;
  }

  private static Object next(BlockingQueue<Object> received) throws Exception {
    Object next = received.poll(30, TimeUnit.SECONDS);
    assertThat(next).as("next status").isNotNull();
    return next;
  }
}
