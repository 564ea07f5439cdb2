package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.ScriptedClient;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.rpc.MemoryBudget;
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
    assertThat(renewWhilePulled(call)).isEqualTo(1);
    assertThat(call.sent).hasSize(1);

    call.ready = true;
    call.events.onReady();
    assertThat(call.pulled.get()).isEqualTo(2);
  }

  @Test
  void renewalsInFlightAreLimitedByTheWindowAndByMemory() {
    assertThat(renewWhilePulled(withoutAnswers(new MemoryBudget(1 << 20))))
        .isEqualTo(KeepAliveStream.WINDOW);

    MemoryBudget full = new MemoryBudget(1 << 20);
    full.open().set(1 << 20);
    assertThat(renewWhilePulled(withoutAnswers(full))).isEqualTo(KeepAliveStream.UNCOUNTED_WINDOW);
  }

  private static ScriptedClient withoutAnswers(MemoryBudget budget) {
    TestMember member = new TestMember(budget);
    member.handlers.<LeaseKeepAliveRequest, LeaseKeepAliveResponse>bidi(
        Rpc.LEASE_KEEP_ALIVE,
        call -> KeepAliveStream.start(call, request -> new CompletableFuture<>()));
    ScriptedClient client = new ScriptedClient(member.dispatcher, Rpc.LEASE_KEEP_ALIVE);
    client.ready = true;
    return client;
  }

  private static int renewWhilePulled(ScriptedClient client) {
    int sent = 0;
    for (; sent < client.pulled.get(); sent++) {
      client.events.onRequest(LeaseKeepAliveRequest.getDefaultInstance());
    }
    return sent;
  }
}
