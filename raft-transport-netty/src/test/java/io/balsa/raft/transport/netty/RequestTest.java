package io.balsa.raft.transport.netty;

import static io.balsa.raft.transport.netty.ProxiedPair.A;
import static io.balsa.raft.transport.netty.ProxiedPair.B;
import static io.balsa.raft.transport.netty.ProxiedPair.PATIENCE;
import static io.balsa.raft.transport.netty.ProxiedPair.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests and responses between peers. */
@Timeout(60)
final class RequestTest {
  private static final Bytes LARGEST = Bytes.wrap(new byte[RequestHandler.BYTES_MAX]);
  private static final Bytes TOO_LARGE = Bytes.wrap(new byte[RequestHandler.BYTES_MAX + 1]);

  private final ProxiedPair pair;
  private final BlockingQueue<CompletableFuture<Bytes>> held = new LinkedBlockingQueue<>();

  RequestTest() throws IOException {
    pair = new ProxiedPair(PATIENCE);
  }

  @AfterEach
  void close() throws IOException {
    pair.close();
  }

  @Test
  void handlerLearnsTheSender() throws Exception {
    pair.b.setRequestHandler(
        (from, request) -> CompletableFuture.completedFuture(Bytes.utf8(from.value())));
    assertThat(pair.request(Bytes.EMPTY).get()).isEqualTo(Bytes.utf8(A.value()));
  }

  @Test
  void responsesCanOvertakeEachOtherOnOneConnection() throws Exception {
    holdRequests();
    CompletableFuture<Bytes> first = pair.request(Bytes.EMPTY);
    CompletableFuture<Bytes> second = pair.request(Bytes.EMPTY);
    CompletableFuture<Bytes> firstResponse = held.take();
    held.take().complete(Bytes.utf8("2"));
    assertThat(second.get()).isEqualTo(Bytes.utf8("2"));
    firstResponse.complete(Bytes.utf8("1"));
    assertThat(first.get()).isEqualTo(Bytes.utf8("1"));
    assertThat(pair.connectionsOpenedByA()).isEqualTo(2);
  }

  @Test
  void requestThatCannotBeSentHasNoEffect() {
    assertFails(pair.a.request(NodeId.of("c"), Bytes.EMPTY, PATIENCE), false, "isn't a peer");
    pair.b.removePeer(A);
    assertFails(pair.request(Bytes.EMPTY), false, "refused by the peer");
    pair.a.close();
    assertFails(pair.request(Bytes.EMPTY), false, "isn't running");
  }

  @Test
  void timeoutLeavesOutcomeUnknownAndCancelsTheHandler() throws Exception {
    assertThat(pair.request(Bytes.EMPTY).get()).isEqualTo(Bytes.EMPTY);
    holdRequests();
    assertFails(pair.a.request(B, Bytes.EMPTY, Duration.ofMillis(50)), true, "within 50 ms");
    await(held.take()::isCancelled);
  }

  @Test
  void closingTheTransportEndsItsRequests() throws Exception {
    holdRequests();
    CompletableFuture<Bytes> request = pair.request(Bytes.EMPTY);
    assertThat(held.take()).isNotDone();
    pair.a.close();
    assertFails(request, true, "closed");
  }

  @Test
  void failureOfTheHandlerIsReported() {
    pair.b.setRequestHandler((from, request) -> {
      throw new IllegalStateException("out of order");
    });
    assertFails(pair.request(Bytes.EMPTY), true, "out of order");
  }

  @Test
  void sizesAreLimited() throws Exception {
    assertThat(pair.request(LARGEST).get()).isEqualTo(LARGEST);
    assertFails(pair.request(TOO_LARGE), false, "request is larger");
    pair.b.setRequestHandler((from, request) -> CompletableFuture.completedFuture(TOO_LARGE));
    assertFails(pair.request(Bytes.EMPTY), true, "response is larger");
  }

  @Test
  void requestsInFlightAreLimited() throws Exception {
    holdRequests();
    List<CompletableFuture<Bytes>> requests = new ArrayList<>();
    for (int i = 0; i < OutboundRequests.REQUESTS_MAX; i++) {
      requests.add(pair.request(Bytes.EMPTY));
    }
    assertFails(pair.request(Bytes.EMPTY), false, "too many requests");
    held.take().complete(Bytes.EMPTY);
    assertThat(requests.get(0).get()).isEqualTo(Bytes.EMPTY);
    assertThat(pair.request(Bytes.EMPTY)).isNotDone();
  }

  @Test
  void requestDoesNotWaitForMessages() throws Exception {
    pair.proxy.limitTo(10_000);
    pair.send(ProxiedPair.proposal(1 << 20));
    assertThat(pair.request(Bytes.EMPTY).get()).isEqualTo(Bytes.EMPTY);
    assertThat(pair.heardByB.received()).isEmpty();
  }

  @Test
  void messageDoesNotWaitForRequests() throws Exception {
    assertThat(pair.request(Bytes.EMPTY).get()).isEqualTo(Bytes.EMPTY);
    pair.proxy.limitTo(10_000);
    CompletableFuture<Bytes> large = pair.request(LARGEST);
    pair.send(ProxiedPair.proposal(1));
    pair.heardByB.awaitCount(received -> true, 1);
    assertThat(large).isNotDone();
  }

  private void holdRequests() {
    pair.b.setRequestHandler((from, request) -> {
      CompletableFuture<Bytes> response = new CompletableFuture<>();
      held.add(response);
      return response;
    });
  }

  static void assertFails(
      CompletableFuture<Bytes> request, boolean isOutcomeUnknown, String reason) {
    assertThatThrownBy(request::join)
        .cause()
        .hasMessageContaining(reason)
        .isInstanceOfSatisfying(
            RequestFailedException.class,
            failure -> assertThat(failure.isOutcomeUnknown()).isEqualTo(isOutcomeUnknown));
  }
}
