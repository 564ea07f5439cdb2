package io.balsa.kv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.embedded.EmbeddedStore;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.link.Links;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The client over the network: failover, retries and tokens. */
@Timeout(120)
@Tag("slow")
final class StoreClientTest {
  private static final String DOWN = "127.0.0.1:1";
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @AutoClose private final EmbeddedStore store = EmbeddedStore.start();
  private final String up = store.endpoints().get(0).toString();

  /** Fails requests with UNAVAILABLE after receiving them, so that their outcome is unknown. */
  private static final class FailingMember extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> response) {
      response.onError(Status.UNAVAILABLE.asException());
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
      response.onError(Status.UNAVAILABLE.asException());
    }

    @Override
    public void deleteRange(
        DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> response) {
      response.onError(
          Status.FAILED_PRECONDITION
              .withDescription(KvError.NOT_SUPPORTED_FOR_LEARNER.text())
              .asException());
    }
  }

  private static StoreClientBuilder client(String... endpoints) {
    return StoreClient.builder(List.of(endpoints)).timeout(PATIENCE);
  }

  @Test
  void writeThatWasNotSentContinuesOnNextMember() {
    try (StoreClient retrying = client(DOWN, up).build();
        StoreClient plain = client(DOWN, up).withoutRetries().build()) {
      assertThat(retrying.put("k", "v").join()).isEqualTo(2);
      assertThatThrownBy(() -> plain.put("k", "v").join())
          .matches(failure -> !StoreErrors.isOutcomeUnknown(failure));
    }
  }

  @Test
  void loginContinuesOnNextMember() {
    try (StoreClient retrying = client(DOWN, up).user("root", "secret").build();
        StoreClient lost = client(DOWN, DOWN).user("root", "secret").build()) {
      assertThat(retrying.logIn()).succeedsWithin(PATIENCE);
      assertThatThrownBy(() -> lost.logIn().join()).matches(StoreErrors::isUnavailable);
    }
  }

  /** In gRPC-Java 1.85.1, such calls can throw "Resolution is pending". This race needs two cores. */
  @Test
  void callsStartWhileTheirChannelEntersIdleMode() {
    AtomicInteger races = new AtomicInteger(2);
    ClientInterceptor racing =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
              @Override
              public void start(Listener<R> listener, Metadata headers) {
                if (races.getAndDecrement() > 0) {
                  throw new IllegalStateException("Resolution is pending");
                }
                super.start(listener, headers);
              }
            };
          }
        };
    try (StoreClient client =
        client(up).withoutRetries().transport(each -> each.intercept(racing)).build()) {
      assertThat(client.put("k", "v").join()).isEqualTo(2);
    }
  }

  @Test
  void readIsRepeatedButWriteWithUnknownOutcomeIsNot() throws Exception {
    Server failing =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new FailingMember())
            .build()
            .start();
    StoreClientBuilder both = client("127.0.0.1:" + failing.getPort(), up);
    try (StoreClient writer = both.build();
        StoreClient reader = both.build();
        StoreClient refused = both.build()) {
      assertThat(refused.delete("k"))
          .as("the refusal concerns the member")
          .succeedsWithin(PATIENCE);
      assertThatThrownBy(() -> writer.put("k", "v").join()).matches(StoreErrors::isOutcomeUnknown);
      assertThat(reader.get("k").join()).isEmpty();
      assertThat(writer.put("k", "v").join()).as("the next write").isEqualTo(2);
    } finally {
      failing.shutdownNow();
    }
  }

  /** Sends one revision per stream, and then cancels the stream like that of a slow reader. */
  private static final class CancellingMember extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          WatchResponse.Builder progress = WatchResponse.newBuilder();
          progress.getHeaderBuilder().setRevision(request.getCreateRequest().getStartRevision());
          responses.onNext(WatchResponse.newBuilder().setCreated(true).build());
          responses.onNext(progress.build());
          responses.onError(Status.CANCELLED.asException());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  @Test
  void watchResumesWhenTheMemberCancelsItsStream() throws Exception {
    Server cancelling =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new CancellingMember())
            .build()
            .start();
    try (StoreClient reader = client("127.0.0.1:" + cancelling.getPort()).build();
        WatchQueue watch =
            reader.watchQueue(WatchCreateRequest.newBuilder().setStartRevision(7).build())) {
      assertThat(watch.take().getHeader().getRevision()).isEqualTo(7);
      assertThat(watch.take().getHeader().getRevision()).isEqualTo(8);
    } finally {
      cancelling.shutdownNow();
    }
  }

  @Test
  void clientLogsInWheneverItsTokenIsInvalid() {
    try (StoreClient root = client(up).user("root", "secret").build();
        StoreClient guest = client(up).user("root", "wrong").build()) {
      var auth = root.auth();
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("secret").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      var revokeTokens =
          AuthUserChangePasswordRequest.newBuilder().setName("root").setPassword("secret").build();

      auth.userChangePassword(revokeTokens);
      assertThat(root.put("k", "v").join()).isEqualTo(2);
      auth.userChangePassword(revokeTokens);
      assertThat(root.watch("k", 0, event -> {})).succeedsWithin(PATIENCE);
      assertThatThrownBy(() -> guest.get("k").join())
          .matches(failure -> StoreErrors.is(failure, KvError.AUTH_FAILED));
    }
  }

  @Test
  void watchSurvivesRestartAndEndsWithItsClient() throws Exception {
    WatchQueue watch;
    try (StoreClient client = client(up).build()) {
      watch = client.watchQueue(KeySpan.ALL.watch().build());
      store.stopMember(0);
      store.startMember(0);
      long revision = store.client().put("k", "v").join();

      assertThat(watch.take().getEvents(0).getKv().getModRevision()).isEqualTo(revision);
    }
    assertThatThrownBy(watch::take).hasMessageContaining("the client is closed");
  }

  @Test
  void watchAndLeaseLeaveSilentMember() {
    var proxy = new InetSocketAddress("127.0.0.1", FreePorts.take());
    var member = new InetSocketAddress("127.0.0.1", store.endpoints().get(0).getPort());
    try (Links links = new Links();
        StoreClient client =
            client("127.0.0.1:" + proxy.getPort(), up)
                .transport(channel -> channel.keepAliveTimeout(1, TimeUnit.SECONDS))
                .build()) {
      links.open("client", "member", proxy, member);
      WatchQueue watch = client.watchQueue(KeySpan.ALL.watch().build());
      // Choose a TTL that ends before the first keep-alive ping detects the stall, and therefore
      // before the watch reconnects.
      Lease lease = client.grantLease(Duration.ofSeconds(9)).join();

      links.stall(List.of("member"));
      store.client().put("k", "v").join();

      assertAll(
          () -> assertThat(watch.poll(PATIENCE)).isNotNull(),
          () -> assertThat(lease.lost()).isNotDone());
    }
  }

  @Test
  void scanGrowsItsPagesUntilOneIsTooLarge() {
    for (int i = 0; i < 28; i++) {
      store.client().put("k" + (10 + i), "v".repeat(i < 20 ? 1 : 1_100_000)).join();
    }
    AtomicInteger calls = new AtomicInteger();
    ClientInterceptor counter =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            calls.incrementAndGet();
            return next.newCall(method, options);
          }
        };
    try (StoreClient client =
        StoreClient.builder(List.of(up)).transport(channel -> channel.intercept(counter)).build()) {
      assertThat(client.scan(KeySpan.ALL.range().setLimit(4).build())).toIterable().hasSize(28);
    }
    assertThat(calls).as("pages of 4, 8, 16 (refused), 4, 8 and 4 keys").hasValue(6);
  }

  @Test
  void scanReadsAllPagesAtOneRevision() {
    StoreClient client = store.client();
    List.of("a", "b", "c").forEach(key -> client.put(key, "v").join());

    RangeScan scan = client.scan(KeySpan.ALL.range().setLimit(2).build());
    client.delete("c").join();

    assertThat(scan)
        .toIterable()
        .extracting(kv -> kv.getKey().toStringUtf8())
        .containsExactly("a", "b", "c");
  }
}
