package io.balsa.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.lock.LockGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CallPermissionsTest {
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          AdminGrpc.getServiceDescriptor(),
          HealthGrpc.getServiceDescriptor());

  @Test
  void everyCallHasRule() {
    assertThat(methods().filter(method -> CallPermissions.of(method).isEmpty())).isEmpty();
    assertThat(CallPermissions.of("etcdserverpb.KV/Erase")).isEmpty();
  }

  @Test
  void onlyAuthenticationAndHealthChecksNeedNoToken() {
    assertThat(
            methods()
                .filter(
                    method ->
                        CallPermissions.of(method).orElseThrow().kind()
                            == CallPermissions.Kind.OPEN))
        .containsExactlyInAnyOrder(
            "etcdserverpb.Auth/Authenticate",
            "grpc.health.v1.Health/Check",
            "grpc.health.v1.Health/Watch");
  }

  private static Stream<String> methods() {
    return SERVICES.stream()
        .flatMap(service -> service.getMethods().stream())
        .map(MethodDescriptor::getFullMethodName);
  }
}
