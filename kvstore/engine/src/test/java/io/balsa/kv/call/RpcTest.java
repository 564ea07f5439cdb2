package io.balsa.kv.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class RpcTest {
  @Test
  void onlyAuthenticationHealthChecksAndReflectionNeedNoToken() {
    assertThat(Rpc.values())
        .filteredOn(rpc -> rpc.access().kind() == Access.Kind.OPEN)
        .containsExactly(
            Rpc.AUTHENTICATE,
            Rpc.PUBLIC_STATUS,
            Rpc.LOG_IN,
            Rpc.HEALTH_CHECK,
            Rpc.HEALTH_WATCH,
            Rpc.REFLECTION,
            Rpc.OLD_REFLECTION);
  }

  @Test
  void onlyServicesOfGrpcAndPublicStatusAreServedBeforeMemberIsReady() {
    assertThat(Rpc.values())
        .allMatch(rpc ->
            rpc.has(Rpc.Trait.STATELESS)
                == (rpc.service().startsWith("grpc.") || rpc == Rpc.PUBLIC_STATUS));
  }

  @Test
  void everyRpcOfTheStoreHasItsOwnPathUnlessItIsOnlyForGrpc() {
    assertThat(Rpc.values())
        .filteredOn(rpc -> rpc.jsonPaths().isEmpty() && !rpc.has(Rpc.Trait.STATELESS))
        .containsExactly(Rpc.RANGE_STREAM, Rpc.DIAGNOSTICS, Rpc.FOLLOW);
    assertThat(Arrays.stream(Rpc.values()).flatMap(rpc -> rpc.jsonPaths().stream()))
        .doesNotHaveDuplicates()
        .allMatch(path -> path.startsWith("/v3/"));
  }
}
