package io.balsa.kv.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class RequireLeaderInterceptorTest {
  private static final Duration ELECTION = Duration.ofSeconds(1);

  private volatile boolean hasLeader = true;

  /** The tasks that wait for a delay. Tests run them instead of a timer. */
  private final Map<Duration, Runnable> timers = new ConcurrentHashMap<>();

  private final RequireLeaderInterceptor interceptor =
      new RequireLeaderInterceptor(
          () -> hasLeader, ELECTION, delay -> task -> timers.put(delay, task));
  private final Handlers<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlives =
      new Handlers<>();
  private final Handlers<WatchRequest, WatchResponse> watches = new Handlers<>();
  private final Server server =
      InProcessServerBuilder.forName("leader")
          .addService(ServerInterceptors.intercept(new Leases(), interceptor))
          .addService(ServerInterceptors.intercept(new Watches(), interceptor))
          .build();
  private final ManagedChannel channel = InProcessChannelBuilder.forName("leader").build();

  /** The server's side of the streams that clients have opened. */
  private static final class Handlers<Q, R> {
    final BlockingQueue<Handler<R>> opened = new LinkedBlockingQueue<>();

    StreamObserver<Q> open(StreamObserver<R> responses) {
      Handler<R> handler = new Handler<>((ServerCallStreamObserver<R>) responses);
      handler.responses.setOnCancelHandler(() -> handler.cancelled.complete(null));
      opened.add(handler);
      return new Stream<>();
    }

    Handler<R> next() throws InterruptedException {
      return Objects.requireNonNull(opened.poll(20, TimeUnit.SECONDS));
    }
  }

  private record Handler<R>(
      ServerCallStreamObserver<R> responses, CompletableFuture<Void> cancelled) {
    Handler(ServerCallStreamObserver<R> responses) {
      this(responses, new CompletableFuture<>());
    }
  }

  /** Records the messages and the end of a stream. */
  private static final class Stream<T> implements StreamObserver<T> {
    final BlockingQueue<T> messages = new LinkedBlockingQueue<>();
    final CompletableFuture<Status> end = new CompletableFuture<>();

    @Override
    public void onNext(T message) {
      messages.add(message);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }

    String error() throws Exception {
      return end.get(20, TimeUnit.SECONDS).getCode() + " " + end.join().getDescription();
    }
  }

  private final class Leases extends LeaseGrpc.LeaseImplBase {
    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> responses) {
      return keepAlives.open(responses);
    }

    @Override
    public void leaseLeases(
        LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> response) {
      response.onNext(LeaseLeasesResponse.getDefaultInstance());
      response.onCompleted();
    }
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return watches.open(responses);
    }
  }

  @BeforeEach
  void start() throws IOException {
    server.start();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  private Channel requiringLeader() {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  private static Stream<WatchResponse> watch(Channel channel) {
    Stream<WatchResponse> watch = new Stream<>();
    var unused = WatchGrpc.newStub(channel).watch(watch);
    return watch;
  }

  private static Stream<LeaseKeepAliveResponse> keepAlive(Channel channel) {
    Stream<LeaseKeepAliveResponse> stream = new Stream<>();
    var unused = LeaseGrpc.newStub(channel).leaseKeepAlive(stream);
    return stream;
  }

  private void setLeader(boolean isPresent) {
    hasLeader = isPresent;
    interceptor.onLeaderChange();
  }

  private void expire(int electionTimeouts) {
    Objects.requireNonNull(timers.remove(ELECTION.multipliedBy(electionTimeouts))).run();
  }

  @Test
  void streamsEndWhenLeaderIsMissingTooLong() throws Exception {
    Stream<LeaseKeepAliveResponse> keepAlive = keepAlive(requiringLeader());
    Handler<LeaseKeepAliveResponse> renewals = keepAlives.next();
    Stream<WatchResponse> watch = watch(requiringLeader());
    Handler<WatchResponse> events = watches.next();
    Stream<WatchResponse> unconditional = watch(channel);
    Handler<WatchResponse> unconditionalEvents = watches.next();

    setLeader(false);
    expire(1);
    assertThat(keepAlive.error()).isEqualTo("UNAVAILABLE etcdserver: no leader");
    assertThat(renewals.cancelled()).succeedsWithin(Duration.ofSeconds(20));
    events.responses().onNext(WatchResponse.getDefaultInstance());
    assertThat(watch.messages.poll(20, TimeUnit.SECONDS)).isNotNull();
    expire(2);
    assertThat(watch.error()).isEqualTo("UNAVAILABLE etcdserver: no leader");
    assertThat(events.cancelled()).succeedsWithin(Duration.ofSeconds(20));
    events.responses().onNext(WatchResponse.getDefaultInstance()); // is ignored

    unconditionalEvents.responses().onNext(WatchResponse.getDefaultInstance());
    assertThat(unconditional.messages.poll(20, TimeUnit.SECONDS)).isNotNull();
  }

  @Test
  void streamsSurviveElection() throws Exception {
    Stream<WatchResponse> watch = watch(requiringLeader());
    Handler<WatchResponse> events = watches.next();
    setLeader(false);
    Runnable first = Objects.requireNonNull(timers.remove(ELECTION.multipliedBy(2)));
    setLeader(true);
    setLeader(false);
    first.run();
    events.responses().onNext(WatchResponse.getDefaultInstance());
    assertThat(watch.messages.poll(20, TimeUnit.SECONDS)).isNotNull();
    expire(2);
    assertThat(watch.error()).isEqualTo("UNAVAILABLE etcdserver: no leader");
  }

  @Test
  void newCallsAreRejectedWithoutLeader() throws Exception {
    setLeader(false);
    assertThat(watch(requiringLeader()).error()).isEqualTo("UNAVAILABLE etcdserver: no leader");
    Stream<LeaseLeasesResponse> leases = new Stream<>();
    LeaseGrpc.newStub(requiringLeader())
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance(), leases);
    assertThat(leases.error()).isEqualTo("UNAVAILABLE etcdserver: no leader");
    Stream<LeaseLeasesResponse> unconditional = new Stream<>();
    LeaseGrpc.newStub(channel).leaseLeases(LeaseLeasesRequest.getDefaultInstance(), unconditional);
    assertThat(unconditional.end.get(20, TimeUnit.SECONDS)).isEqualTo(Status.OK);
    assertThat(watches.opened).isEmpty();
  }
}
