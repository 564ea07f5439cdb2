package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseGrpc.LeaseBlockingStub;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.peer.PeerRequest;
import io.balsa.kv.request.LoopbackNetwork;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.grpc.GrpcServices;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the Lease service over gRPC at a leader and a follower that share one state. */
@Tag("slow")
class LeaseServiceTest {
  private static final LeaseConfig CONFIG =
      new LeaseConfig(
          Duration.ofSeconds(1),
          Duration.ofMillis(50),
          500,
          Duration.ofMillis(100),
          Duration.ofMinutes(5),
          1000);

  // Each replica considers itself member 1, and member 2 the leader unless it leads itself.
  private static final NodeId FOLLOWER_ID = new MemberId(1).toNodeId();
  private static final NodeId LEADER_ID = new MemberId(2).toNodeId();

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final LocalTestReplica.Log log = new LocalTestReplica.Log(state);
  private final Lane lane = runtime.lane("lessor");
  private final Scheduler reads = Scheduler.ofThreads(runtime, "test", 2);
  private final MemoryBudget leaseMemory = new MemoryBudget(1 << 20);
  private final LeaseLimit limit =
      new LeaseLimit(state.leases(), leaseMemory, leaseMemory::bytesMax, bytes -> {});
  private final Map<NodeId, Function<Bytes, CompletableFuture<Bytes>>> handlers =
      new ConcurrentHashMap<>();
  private final Member leader = new Member("leader", LEADER_ID);
  private final Member follower = new Member("follower", FOLLOWER_ID);

  /** A member with its gRPC server and a channel to it. */
  private final class Member {
    final LocalTestReplica replica = new LocalTestReplica(log);
    final RequestRouter router =
        new RequestRouter(
            runtime,
            replica,
            () -> 99,
            LocalTestReplica.SELF,
            new RequestRouter.Limits(1 << 20, Duration.ofSeconds(2)));
    final Lessor lessor = new Lessor(replica, state.leases(), CONFIG, runtime::nanoTime, lane);
    final ManagedChannel channel;
    final Server server;

    final LeaseService service;

    Member(String name, NodeId id) {

      service =
          new LeaseService(
              new LeaseService.Parts(
                  router,
                  lessor,
                  state.leases(),
                  () -> state.events().currentRevision(),
                  new PeerCalls(new LoopbackNetwork(lane, id, handlers)),
                  runtime.random(),
                  reads,
                  check -> CompletableFuture.runAsync(check, reads),
                  limit,
                  state::auth),
              CONFIG);
      service.servePeers();
      server =
          InProcessServerBuilder.forName(name)
              .addServices(GrpcServices.of(TestMember.serving(service::serve)))
              .build();
      channel = InProcessChannelBuilder.forName(name).build();
      try {
        server.start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    LeaseBlockingStub stub() {
      return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    void setLeader(boolean isLeader) {
      replica.setLeader(isLeader);
      lessor.onStatus(replica.status());
      // Wait until the lessor has taken over as leader, which extends each existing lease by an
      // election timeout.
      CompletableFuture.runAsync(() -> {}, lane).join();
      service.onLeaderChange();
    }

    void close() {
      channel.shutdownNow();
      server.shutdownNow();
      router.close();
    }
  }

  @BeforeEach
  void start() {
    state.addListener(leader.lessor);
    state.addListener(limit);
    leader.setLeader(true);
  }

  @AfterEach
  void stop() {
    lane.close();
    reads.close();
    leader.close();
    follower.close();
    state.close();
  }

  private static LeaseGrantRequest grant(long id, long ttl) {
    return LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
  }

  private static void assertFails(Runnable call, Status.Code code, String text) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            failure -> {
              assertThat(failure.getStatus().getCode()).isEqualTo(code);
              assertThat(failure.getStatus().getDescription()).isEqualTo(text);
            });
  }

  /** Sends renewals over one stream. Returns the responses in the order of arrival. */
  private static List<LeaseKeepAliveResponse> keepAlive(Member member, long... ids)
      throws Exception {
    List<LeaseKeepAliveResponse> responses = new ArrayList<>();
    CompletableFuture<List<LeaseKeepAliveResponse>> result = new CompletableFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(member.channel)
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    responses.add(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    result.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {
                    result.complete(responses);
                  }
                });
    for (long id : ids) {
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }
    requests.onCompleted();
    return result.get(1, TimeUnit.MINUTES);
  }

  @Test
  void grantReturnsGeneratedIdAndMinimumTtl() {
    LeaseGrantResponse granted = leader.stub().leaseGrant(grant(0, -5));
    assertThat(granted.getID()).isPositive();
    assertThat(granted.getTTL()).isEqualTo(2);
    assertThat(granted.getHeader().getClusterId()).isEqualTo(99);
    assertThat(granted.getHeader().getRevision()).isEqualTo(1);
    assertThat(follower.stub().leaseGrant(grant(7, 100)).getTTL()).isEqualTo(100);
  }

  @Test
  void invalidRequestsFailWithEtcdErrors() {
    assertThat(leader.stub().leaseGrant(grant(7, 10)).getID()).isEqualTo(7);
    assertFails(
        () -> leader.stub().leaseGrant(grant(7, 10)),
        Status.Code.FAILED_PRECONDITION,
        "etcdserver: lease already exists");
    assertFails(
        () -> leader.stub().leaseGrant(grant(8, 9_000_000_001L)),
        Status.Code.OUT_OF_RANGE,
        "etcdserver: too large lease TTL");
    assertFails(
        () -> leader.stub().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(8).build()),
        Status.Code.NOT_FOUND,
        "etcdserver: requested lease not found");
  }

  @Test
  void renewalsAreAnsweredInOrderIncludingUnknownLeases() throws Exception {
    for (long id = 1; id <= 300; id++) {
      var _ = leader.stub().leaseGrant(grant(id, 10 + id));
    }
    long[] ids = LongStream.rangeClosed(1, 600).map(i -> i % 2 == 0 ? 9_999 : i / 2 + 1).toArray();
    for (Member member : List.of(leader, follower)) {
      List<LeaseKeepAliveResponse> responses = keepAlive(member, ids);
      assertThat(responses).hasSize(600);
      for (int i = 0; i < ids.length; i++) {
        assertThat(responses.get(i).getID()).isEqualTo(ids[i]);
        assertThat(responses.get(i).getTTL()).isEqualTo(ids[i] == 9_999 ? 0 : 10 + ids[i]);
      }
      assertThat(responses.get(0).getHeader().getClusterId()).isEqualTo(99);
    }
  }

  @Test
  void followerReturnsTimeToLiveOfLeader() {
    var granted = leader.stub().leaseGrant(grant(7, 100));
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setLease(granted.getID())
            .build();
    var _ = log.append(CommandCodec.encode(KvCommand.newBuilder().setPut(put)));
    LeaseTimeToLiveRequest.Builder request = LeaseTimeToLiveRequest.newBuilder().setID(7);
    LeaseTimeToLiveResponse withoutKeys = follower.stub().leaseTimeToLive(request.build());
    assertThat(withoutKeys.getTTL()).isBetween(90L, 100L);
    assertThat(withoutKeys.getGrantedTTL()).isEqualTo(100);
    assertThat(withoutKeys.getKeysList()).isEmpty();
    assertThat(withoutKeys.getHeader().getRevision()).isEqualTo(2);
    assertThat(follower.stub().leaseTimeToLive(request.setKeys(true).build()).getKeysList())
        .containsExactly(ByteString.copyFromUtf8("k"));
    LeaseTimeToLiveResponse unknown = follower.stub().leaseTimeToLive(request.setID(8).build());
    assertThat(unknown.getTTL()).isEqualTo(-1);
    assertThat(unknown.getGrantedTTL()).isZero();
  }

  @Test
  void grantFailsWhileMemoryForLeasesIsUsedUp() {
    var _ = leader.stub().leaseGrant(grant(1, 60));
    assertThat(leaseMemory.used()).isEqualTo(MemoryPlan.LEASE_BYTES);
    try (MemoryBudget.Reservation others = leaseMemory.open()) {
      others.set(leaseMemory.bytesMax() - MemoryPlan.LEASE_BYTES);
      assertThatThrownBy(() -> leader.stub().leaseGrant(grant(2, 60)))
          .hasMessage("RESOURCE_EXHAUSTED: etcdserver: too many leases");
      var revoked = leader.stub().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());
      assertThat(revoked.hasHeader()).isTrue();
      assertThat(follower.stub().leaseGrant(grant(2, 60)).getID()).isEqualTo(2);
    }
  }

  @Test
  void grantsInFlightAreLimited() {
    leader.replica.holdProposals(true);
    List<CompletableFuture<LeaseGrantResponse>> grants =
        Stream.generate(() -> leader.service.grant(grant(0, 60), KvCommand.getDefaultInstance()))
            .limit(5000)
            .toList();

    assertThat(leader.replica.heldProposals()).isBetween(1024, 2048);
    assertThatThrownBy(grants.get(1024)::join)
        .hasMessageEndingWith(KvError.TOO_MANY_REQUESTS.text());
    leader.replica.holdProposals(false);
    assertThat(leader.stub().leaseGrant(grant(1, 60)).getID()).isEqualTo(1);
  }

  @Test
  void forwardedCallsCountUntilTheyAreCancelled() {
    Bytes request =
        Bytes.wrap(
            PeerRequest.newBuilder()
                .setMethod(PeerMethod.RENEW_LEASE.name())
                .build()
                .toByteArray());
    Supplier<CompletableFuture<Bytes>> forward =
        () -> Objects.requireNonNull(handlers.get(LEADER_ID)).apply(request);
    leader.replica.holdBarriers(true);
    List<CompletableFuture<Bytes>> calls = Stream.generate(forward).limit(1024).toList();

    assertThat(forward.get()).isDone();
    calls.get(0).cancel(false);
    assertThat(forward.get()).isNotDone();
  }

  @Test
  void restoredLeasesAreCounted() {
    var _ = leader.stub().leaseGrant(grant(1, 60));
    MemoryBudget afterRestart = new MemoryBudget(1 << 20);
    LeaseLimit restarted =
        new LeaseLimit(state.leases(), afterRestart, () -> Long.MAX_VALUE, bytes -> {});
    assertThat(afterRestart.used()).isEqualTo(MemoryPlan.LEASE_BYTES);
    restarted.onRestored();
    assertThat(afterRestart.used()).isEqualTo(MemoryPlan.LEASE_BYTES);
  }

  @Test
  void followerListsAllLeases() {
    for (long id : new long[] {5, 3, 4}) {
      var _ = leader.stub().leaseGrant(grant(id, 100));
    }
    assertThat(follower.stub().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
        .extracting(LeaseStatus::getID)
        .containsExactly(3L, 4L, 5L);
  }

  @Test
  void leaderListsLeasesByRemainingTtl() {
    long[] ttls = {300, 100, 200};
    for (int i = 0; i < ttls.length; i++) {
      var _ = leader.stub().leaseGrant(grant(i + 1, ttls[i]));
    }
    assertThat(leader.stub().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
        .extracting(LeaseStatus::getID)
        .containsExactly(2L, 3L, 1L);
  }

  @Test
  void renewalIsRetriedUntilLeaderIsElected() throws Exception {
    var _ = leader.stub().leaseGrant(grant(7, 100));
    leader.setLeader(false);
    CompletableFuture<List<LeaseKeepAliveResponse>> renewal =
        CompletableFuture.supplyAsync(() -> {
          try {
            return keepAlive(follower, 7);
          } catch (Exception e) {
            throw new AssertionError(e);
          }
        });
    log.term++;
    state.addListener(follower.lessor);
    follower.setLeader(true);
    assertThat(renewal.get(20, TimeUnit.SECONDS).get(0).getTTL()).isEqualTo(100);
  }

  @Test
  void callDoesNotWaitForFormerLeader() throws Exception {
    var _ = leader.stub().leaseGrant(grant(7, 100));
    leader.replica.holdBarriers(true);
    var answer =
        LeaseGrpc.newFutureStub(follower.channel)
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(7).build());
    while (leader.replica.heldBarriers() == 0 && !answer.isDone()) {
      LockSupport.parkNanos(1_000_000);
    }
    log.term++;
    state.addListener(follower.lessor);
    follower.setLeader(true);
    assertThat(answer.get(20, TimeUnit.SECONDS).getGrantedTTL()).isEqualTo(100);
  }

  @Test
  void renewalIsCheckedAgainstUsersThatLeaderAppliesDuringConfirmation() throws Exception {
    var _ = leader.stub().leaseGrant(grant(7, 100));
    assertThat(keepAlive(follower, 7)).hasSize(1);
    leader.replica.holdBarriers(true);
    FutureTask<?> renewal = new FutureTask<>(() -> keepAlive(follower, 7));
    new Thread(renewal).start();
    while (leader.replica.heldBarriers() == 0 && !renewal.isDone()) {
      LockSupport.parkNanos(1_000_000);
    }
    AuthCommandBuilders.rootAndEnable()
        .forEach(change -> {
          var _ = log.append(CommandCodec.encode(change));
        });
    leader.replica.holdBarriers(false);
    assertThatThrownBy(renewal::get).hasMessageContaining("user name is empty");
  }

  @Test
  void callToUnresponsiveLeaderTimesOut() {
    leader.replica.holdBarriers(true);
    assertFails(
        () -> follower.stub().leaseTimeToLive(LeaseTimeToLiveRequest.getDefaultInstance()),
        Status.Code.UNAVAILABLE,
        "etcdserver: request timed out");
  }

  @Test
  void callIsForwardedOnlyOnce() {
    leader.setLeader(false);
    assertFails(
        () -> {
          try {
            var _ = keepAlive(follower, 7);
          } catch (Exception e) {
            throw Status.fromThrowable(e).asRuntimeException();
          }
        },
        Status.Code.UNAVAILABLE,
        "etcdserver: request timed out");
  }

  @Test
  void leaseThreadExpiresLeases() throws Exception {
    lane.repeat(CONFIG.tick(), leader.lessor::tick);
    CompletableFuture<Long> revoked = new CompletableFuture<>();
    state.addListener(
        new ApplyListener() {
          @Override
          public void onLeaseRevoked(long id) {
            revoked.complete(id);
          }
        });
    var _ = leader.stub().leaseGrant(grant(7, 2));
    assertThat(revoked.get(20, TimeUnit.SECONDS)).isEqualTo(7);
  }
}
