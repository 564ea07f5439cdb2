package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.ScriptedClient;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KeepAliveStreamTest {
  private final ScriptedClient call =
      new ScriptedClient(
          TestMember.serving(
              handlers -> handlers.bidi(Rpc.LEASE_KEEP_ALIVE, KeepAliveStreamTest::serve)),
          Rpc.LEASE_KEEP_ALIVE);

  private static void serve(BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call) {
    KeepAliveStream.start(
        call,
        request -> CompletableFuture.completedFuture(LeaseKeepAliveResponse.getDefaultInstance()));
  }

  @Test
  void acceptsNoFurtherRequestsWhileClientDoesNotRead() {
    renew(KeepAliveStream.WINDOW);
    assertThat(call.sent.size()).isEqualTo(KeepAliveStream.WINDOW);
    assertThat(call.pulled.get()).isEqualTo(KeepAliveStream.WINDOW);
    call.ready = true;
    call.events.onReady();
    assertThat(call.pulled.get()).isEqualTo(2 * KeepAliveStream.WINDOW);
    renew(1);
    assertThat(call.pulled.get()).isEqualTo(2 * KeepAliveStream.WINDOW + 1);
  }

  private void renew(int requests) {
    for (int i = 0; i < requests; i++) {
      call.events.onRequest(LeaseKeepAliveRequest.getDefaultInstance());
    }
  }
}
