package application;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.balsa.kv.testkit.EmbeddedStoreExtension;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the store's JUnit extension in an application that has its own gRPC and protobuf. */
class StoreTest {
  @RegisterExtension static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  @Test
  void storeAnswersHealthCheck() {
    String target = STORE.endpoints().get(0).getAuthority();
    ManagedChannel channel = ManagedChannelBuilder.forTarget(target).usePlaintext().build();
    HealthCheckResponse health =
        HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());
    channel.shutdownNow();

    assertEquals(HealthCheckResponse.ServingStatus.SERVING, health.getStatus());
  }
}
