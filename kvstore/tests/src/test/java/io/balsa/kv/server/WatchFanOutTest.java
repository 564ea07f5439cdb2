package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.grpc.ClientPort;
import io.balsa.kv.server.grpc.ConnectionGate;
import io.balsa.kv.server.grpc.GrpcServices;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.watch.WatchAuthorizer;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchService;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many watchers on one stream of the client port. */
@Timeout(60)
final class WatchFanOutTest {
  private static final int WATCHERS = 150;
  private static final ClientPort.Settings SETTINGS =
      new ClientPort.Settings(
          1024, 100, Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));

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
  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
  private ClientPort port;
  private ManagedChannel channel;
  private StreamObserver<WatchRequest> requests;
  private long index;

  @BeforeEach
  void open() {
    state.addListener(hub);
    hub.start();
    ReservedPort socket =
        ReservedPort.bind(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "clients", false);
    WatchService service = new WatchService(hub, WatchAuthorizer.ALLOW_ALL);
    port =
        ClientPort.serve(
            List.of(socket),
            SETTINGS,
            GrpcServices.of(
                TestMember.serving(handlers -> handlers.bidi(Rpc.WATCH, service::watch))),
            new HttpRoutes(),
            ClientLimits.of(
                MemoryPlan.DEFAULT,
                1000,
                ClientMemory.UNLIMITED,
                new TestMember(),
                Scheduler.ofThreads(new ManualRuntime(1), "test", 1),
                SETTINGS.messageBytesMax()),
            new ConnectionGate());
    channel = NettyChannelBuilder.forAddress(socket.address()).usePlaintext().build();
    requests = WatchGrpc.newStub(channel).watch(new Queueing());
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    port.close();
    hub.close();
    state.close();
  }

  @Test
  void watchersReceiveAllEventsInOrder() throws Exception {
    watch(WATCHERS);
    int puts = 40;
    for (int i = 0; i < puts; i++) {
      put("x".repeat(i * 100));
    }
    Map<Long, Long> last = new HashMap<>();
    for (int events = 0; events < WATCHERS * puts; ) {
      WatchResponse response = next();
      for (Event event : response.getEventsList()) {
        long revision = event.getKv().getModRevision();
        long expected = last.getOrDefault(response.getWatchId(), 1L) + 1;
        assertThat(revision)
            .as("next revision of watcher %d", response.getWatchId())
            .isEqualTo(expected);
        assertThat(event.getKv().getValue().size()).isEqualTo((int) (revision - 2) * 100);
        last.put(response.getWatchId(), revision);
        events++;
      }
    }
    assertThat(last).hasSize(WATCHERS);
    requests.onNext(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    assertThat(next().getWatchId()).as("watch id of the progress response").isEqualTo(-1);
  }

  private void watch(int watchers) throws InterruptedException {
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    for (int i = 0; i < watchers; i++) {
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    for (int i = 0; i < watchers; i++) {
      assertThat(next().getCreated()).isTrue();
    }
  }

  private void put(String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var _ =
        state.apply(
            new EntryId(1, ++index), CommandCodec.encode(KvCommand.newBuilder().setPut(put)));
  }

  private WatchResponse next() throws InterruptedException {
    WatchResponse response = responses.poll(20, TimeUnit.SECONDS);
    assertThat(response).as("next response").isNotNull();
    return response;
  }

  private final class Queueing implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
