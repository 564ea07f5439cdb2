package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client port holds back long responses while the scheduler requires it. */
@SuppressWarnings("NullAway.Init") // Each test calls open() with its own settings.
@Tag("slow")
final class PacedResponseTest {
  private static final int MIB = 1 << 20;
  private static final ByteString LONG_VALUE = randomBytes(8 * MIB);

  /** The scheduler's clock. Long responses wait until a test advances it. */
  private final ManualRuntime runtime = new ManualRuntime(1);

  /** The calls with long responses. */
  private final List<WeakReference<Object>> answered = new CopyOnWriteArrayList<>();

  private final Semaphore longResponses = new Semaphore(0);

  private Scheduler scheduler;
  private ClientPort port;
  private ManagedChannel channel;

  private static ByteString randomBytes(int size) {
    byte[] bytes = new byte[size];
    new Random(1).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void open(int windowBytes) {
    scheduler = Scheduler.ofMember(runtime, 2, 1024 * MIB);
    for (int write = 0; write < 4; write++) {
      runtime.advance(Duration.ofMillis(50));
      scheduler.onWrite(1);
    }
    assertThat(scheduler.awaitBandwidth(new ClientId("flooding", ""), 256 * MIB)).isDone();
    ReservedPort socket =
        ReservedPort.bind(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "clients", false);
    Duration never = Duration.ofHours(1);
    port =
        ClientPort.serve(
            List.of(socket),
            new ClientPort.Settings(MIB, 100, never, never, never),
            List.of(new Kv().bindService(), new Backup().bindService()),
            new HttpRoutes(),
            ClientLimits.of(
                MemoryPlan.DEFAULT, 1000, ClientMemory.UNLIMITED, new TestMember(), scheduler, MIB),
            new ConnectionGate());
    channel =
        NettyChannelBuilder.forAddress(socket.address())
            .usePlaintext()
            .flowControlWindow(windowBytes)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    port.close();
  }

  private Future<RangeResponse> range(int bytes) {
    return KVGrpc.newFutureStub(channel).range(RangeRequest.newBuilder().setLimit(bytes).build());
  }

  /** Returns once the service has responded, because a channel that is still connecting can reorder calls. */
  private Future<RangeResponse> pacedRange(int bytes) throws InterruptedException {
    Future<RangeResponse> response = range(bytes);
    assertThat(longResponses.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    return response;
  }

  private static boolean hasValue(Future<RangeResponse> response, int bytes) throws Exception {
    ByteString value = response.get(30, TimeUnit.SECONDS).getKvs(0).getValue();
    return value.equals(LONG_VALUE.substring(0, bytes));
  }

  @ParameterizedTest
  @ValueSource(ints = {64 << 10, MIB, 1 << 30})
  void pacedResponsesArriveCompletely(int windowBytes) throws Exception {
    open(windowBytes);
    Future<RangeResponse> first = pacedRange(8 * MIB);
    Future<RangeResponse> second = pacedRange(3 * MIB + 1);
    assertThat(hasValue(range(1), 1)).isTrue();
    runtime.advance(Duration.ofSeconds(1));
    assertThat(hasValue(first, 8 * MIB)).isTrue();
    assertThat(hasValue(second, 3 * MIB + 1)).isTrue();
    assertThat(scheduler.load().sendWait()).isPositive();
  }

  @Test
  void otherCallsOfTheConnectionOvertakePacedResponse() throws Exception {
    open(1 << 30);
    Future<RangeResponse> paced = pacedRange(3 * MIB);
    assertThat(hasValue(range(3 * MIB / 2), 3 * MIB / 2)).isTrue();
    SnapshotResponse backup =
        MaintenanceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .snapshot(SnapshotRequest.getDefaultInstance())
            .next();
    assertThat(backup.getBlob().size()).isEqualTo(LONG_VALUE.size());
    assertThat(paced.isDone()).isFalse();
    assertThat(paced.cancel(true)).isTrue();
    assertThat(hasValue(range(1), 1)).isTrue();
  }

  @Test
  void cancelledCallsLeaveNoMemoryBehind() throws Exception {
    open(1 << 30);
    for (int call = 0; call < 3; call++) {
      Future<RangeResponse> paced = pacedRange(3 * MIB);
      assertThat(hasValue(range(1), 1)).isTrue();
      assertThat(paced.cancel(true)).isTrue();
      assertThat(hasValue(range(1), 1)).isTrue();
    }
    for (int attempt = 0; attempt < 5 && isAnyCallInMemory(); attempt++) {
      System.gc();
    }
    assertThat(isAnyCallInMemory()).isFalse();
  }

  private boolean isAnyCallInMemory() {
    return answered.stream().anyMatch(observer -> observer.get() != null);
  }

  /** Responds with as many bytes as the request's limit. */
  private final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      ByteString value = LONG_VALUE.substring(0, (int) request.getLimit());
      observer.onNext(
          RangeResponse.newBuilder().addKvs(KeyValue.newBuilder().setValue(value)).build());
      observer.onCompleted();
      if (value.size() > MIB) {
        answered.add(new WeakReference<>(observer));
        longResponses.release();
      }
    }
  }

  private static final class Backup extends MaintenanceGrpc.MaintenanceImplBase {
    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
      observer.onNext(SnapshotResponse.newBuilder().setBlob(LONG_VALUE).build());
      observer.onCompleted();
    }
  }
}
