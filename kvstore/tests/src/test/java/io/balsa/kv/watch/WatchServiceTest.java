package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.server.grpc.GrpcServices;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests watches over gRPC with the hub's own thread and the real state machine. */
class WatchServiceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final WatchHub hub =
      new WatchHub(
          state.events(),
          WatchConfig.DEFAULT,
          revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
          runtime.lane("watch-hub"),
          Runnable::run,
          runtime::nanoTime,
          ClientMemory.UNLIMITED);
  private final Server server =
      InProcessServerBuilder.forName("watch")
          .addServices(
              GrpcServices.of(
                  TestMember.serving(handlers ->
                      handlers.bidi(
                          Rpc.WATCH, new WatchService(hub, WatchAuthorizer.ALLOW_ALL)::watch))))
          .build();
  private final ManagedChannel channel = InProcessChannelBuilder.forName("watch").build();
  private long index;

  @BeforeEach
  void start() throws IOException {
    state.addListener(hub);
    hub.start();
    server.start();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    hub.close();
    state.close();
  }

  private void put(String key, String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var _ =
        state.apply(
            new EntryId(1, ++index), CommandCodec.encode(KvCommand.newBuilder().setPut(put)));
  }

  /** A client that reads automatically or on request. */
  private static final class Client implements ClientResponseObserver<WatchRequest, WatchResponse> {
    final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    final CompletableFuture<Status> status = new CompletableFuture<>();
    private final boolean readsAutomatically;
    private @Nullable ClientCallStreamObserver<WatchRequest> requests;

    Client(WatchGrpc.WatchStub stub, boolean readsAutomatically) {
      this.readsAutomatically = readsAutomatically;
      var _ = stub.watch(this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
      requests = stream;
      if (!readsAutomatically) {
        stream.disableAutoRequestWithInitial(1);
      }
    }

    ClientCallStreamObserver<WatchRequest> requests() {
      return Objects.requireNonNull(requests);
    }

    void create(String key, long startRevision) {
      WatchCreateRequest create =
          WatchCreateRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setStartRevision(startRevision)
              .build();
      requests().onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    WatchResponse next() throws InterruptedException {
      WatchResponse response = responses.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(response).as("response; stream status: %s", status).isNotNull();
      return Objects.requireNonNull(response);
    }

    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      status.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      status.complete(Status.OK);
    }
  }

  private Client client(boolean readsAutomatically) {
    return new Client(WatchGrpc.newStub(channel), readsAutomatically);
  }

  private static Status statusOf(Client client) throws Exception {
    return client.status.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void watcherReceivesHistoryThenLiveEvents() throws Exception {
    put("a", "1");
    put("b", "2");
    Client client = client(true);
    client.create("a", 1);
    assertThat(client.next().getCreated()).isTrue();
    assertThat(client.next().getEvents(0).getKv().getModRevision()).isEqualTo(2);
    put("a", "3");
    assertThat(client.next().getEvents(0).getKv().getModRevision()).isEqualTo(4);
    client
        .requests()
        .onNext(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    WatchResponse progress = client.next();
    assertThat(progress.getWatchId()).isEqualTo(-1);
    assertThat(progress.getHeader().getRevision()).isEqualTo(4);
  }

  @Test
  void slowClientReceivesAllEventsWithoutDelayingOthers() throws Exception {
    Client slow = client(false);
    slow.create("a", 0);
    assertThat(slow.next().getCreated()).isTrue();
    Client fast = client(true);
    fast.create("a", 0);
    assertThat(fast.next().getCreated()).isTrue();
    int events = 5000;
    for (int i = 0; i < events; i++) {
      put("a", "x".repeat(1000));
    }
    assertThat(revisions(fast, events)).isEqualTo(events + 1);
    assertThat(slow.responses).isEmpty();
    slow.requests().request(Integer.MAX_VALUE);
    assertThat(revisions(slow, events)).isEqualTo(events + 1);
  }

  @Test
  void watchCreatedDuringWritesReceivesAllLaterEvents() throws Exception {
    int writes = 20_000;
    int clients = 40;
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < writes; i++) {
            put("a", "x");
          }
        });
    for (int i = 0; i < clients; i++) {
      Client client = client(true);
      client.create("a", 0);
      WatchResponse created = client.next();
      long last = created.getHeader().getRevision();
      // The first clients leave early, which disables and enables the live feed during the writes.
      long until = i < clients / 2 ? Math.min(last + 3, writes) : writes + 1;
      while (last < until) {
        for (var event : client.next().getEventsList()) {
          assertThat(event.getKv().getModRevision()).isEqualTo(++last);
        }
      }
      client.requests().cancel("enough", null);
    }
    writer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Receives events, which must have contiguous revisions. Returns the last revision. */
  private static long revisions(Client client, int events) throws InterruptedException {
    long last = 1;
    for (int received = 0; received < events; ) {
      WatchResponse response = client.next();
      for (var event : response.getEventsList()) {
        assertThat(event.getKv().getModRevision()).isEqualTo(++last);
      }
      received += response.getEventsCount();
    }
    return last;
  }

  @Test
  void watchContinuesAfterHalfClose() throws Exception {
    Client client = client(true);
    client.create("a", 0);
    client.requests().onCompleted();
    assertThat(client.next().getCreated()).isTrue();
    put("a", "1");
    assertThat(client.next().getEventsCount()).isEqualTo(1);
    put("a", "2");
    assertThat(client.next().getEventsCount()).isEqualTo(1);
  }

  @Test
  void closedHubEndsAllStreams() throws Exception {
    Client client = client(true);
    client.create("a", 0);
    assertThat(client.next().getCreated()).isTrue();
    hub.close();
    assertThat(statusOf(client).getDescription()).isEqualTo("etcdserver: server stopped");
    assertThat(statusOf(client(true)).getDescription()).isEqualTo("etcdserver: server stopped");
  }
}
