package io.balsa.kv.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Credentials;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.ScriptedClient;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.lease.LocalTestReplica;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TicketClaim;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.rows.ClaimTable;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.kv.watch.WatchHub;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests cancelled calls and stopping members at every step of joining a lock queue. */
@Timeout(60)
final class LockQueueCallTest {
  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final LocalTestReplica.Log log = new LocalTestReplica.Log(state);
  private final LocalTestReplica replica = new LocalTestReplica(log);
  private final RequestRouter router = routerOf(replica);

  /** A second member, whose proposals a test delays. */
  private final LocalTestReplica slowReplica = new LocalTestReplica(log);

  private final RequestRouter slowRouter = routerOf(slowReplica);

  /** A single thread, so that reads run in order; see {@link #awaitReads}. */
  private final Scheduler reads = Scheduler.ofThreads(runtime, "test", 1);

  private final WatchHub hub =
      new WatchHub(
          state.events(),
          WatchConfig.DEFAULT,
          revision -> router.header(revision).build(),
          runtime.lane("watch-hub"),
          Runnable::run,
          runtime::nanoTime,
          ClientMemory.UNLIMITED);
  private final MemoryBudget responses = new MemoryBudget(1 << 20);
  private final AtomicLong lastLease = new AtomicLong();
  private final LocalKvClient kv = clientOf(router);
  private final LockQueue queue = new LockQueue(kv, ByteString.copyFromUtf8("job"));
  private final LockQueue slowQueue = new LockQueue(clientOf(slowRouter), queue.name());

  private RequestRouter routerOf(LocalTestReplica member) {
    return new RequestRouter(
        runtime,
        member,
        () -> 99,
        LocalTestReplica.SELF,
        new RequestRouter.Limits(1 << 20, Duration.ofSeconds(7)));
  }

  private LocalKvClient clientOf(RequestRouter member) {
    return new LocalKvClient(
        new LocalKvClient.Parts(
            member,
            state,
            new RequestValidator(128, () -> 1 << 20),
            new AbandonedCalls(1 << 20),
            reads,
            runtime.random(),
            (request, caller) -> grant(request)));
  }

  @BeforeEach
  void start() {
    replica.setLeader(true);
    state.addListener(hub);
    hub.start();
  }

  @AfterEach
  void stop() {
    hub.close();
    router.close();
    slowRouter.close();
    reads.close();
    state.close();
  }

  @Test
  void callCancelledWhileJoiningLeavesNoKey() throws Exception {
    long lease = newLease();
    replica.holdProposals(true);
    CompletableFuture<LockQueueCall.Grant> call = call(lease);
    call.cancel(false);
    replica.holdProposals(false); // The cancelled call now joins the queue.
    await(() -> state.events().currentRevision() == 3);
    assertThat(keys()).isEmpty();
    assertThat(leases()).containsExactly(lease);
  }

  @Test
  void callsAreRefusedWhileTooManyCancelledOnesAwaitTheirCleanUp() throws Exception {
    long lease = newLease();
    LockQueue longName = new LockQueue(kv, ByteString.copyFrom(new byte[100_000]));
    replica.holdProposals(true);
    for (int i = 0; i < 3; i++) {
      call(longName, lease).cancel(false);
    }

    assertThat(call(lease)).isCompletedExceptionally();

    replica.holdProposals(false);
    await(() -> !kv.abandoned().isFull());
    resultOf(call(lease));
  }

  @Test
  void leaseGrantedForCancelledCallIsRevoked() throws Exception {
    replica.holdProposals(true);
    CompletableFuture<LockQueueCall.Grant> call = call(0);
    call.cancel(false);
    replica.holdProposals(false);
    await(() -> lastLease.get() == 1 && leases().isEmpty());
    assertThat(keys()).isEmpty();
  }

  @Test
  void cancelledRepeatedCallKeepsHeldLock() throws Exception {
    long lease = newLease();
    resultOf(call(lease));
    replica.holdProposals(true);
    CompletableFuture<LockQueueCall.Grant> repeated = call(lease);
    repeated.cancel(false);
    replica.holdProposals(false);
    resultOf(call(lease));
    assertThat(keys()).hasSize(1);
    assertThat(state.events().currentRevision()).as("no write after the first call").isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void repeatedCallKeepsItsTicketWhenFirstAttemptIsCancelled(
      boolean firstAttemptJoinsFirst, boolean isGrantedBeforeCleanUp) throws Exception {
    LockQueueCall.Grant holder = resultOf(call(newLease()));
    long lease = newLease();
    slowReplica.holdProposals(!firstAttemptJoinsFirst);
    CompletableFuture<LockQueueCall.Grant> firstAttempt = call(slowQueue, lease);
    CompletableFuture<LockQueueCall.Grant> repeated = call(lease);
    slowReplica.holdProposals(false);
    awaitReads();
    KeyValue ticket = keys().get(1);
    CompletableFuture<LockQueueCall.Grant> next = call(newLease());

    cancelWithDelayedCleanUp(firstAttempt);
    if (isGrantedBeforeCleanUp) {
      resultOf(queue.release(holder.ticket()));
      resultOf(repeated);
    }
    slowReplica.holdProposals(false);

    assertThat(keys()).contains(ticket);
    resultOf(queue.release(holder.ticket()));
    assertThat(resultOf(repeated).ticket().createRevision()).isEqualTo(ticket.getCreateRevision());
    assertThat(next).isNotDone();
  }

  @Test
  void lastCancelledAttemptDeletesKey() throws Exception {
    resultOf(call(newLease()));
    long lease = newLease();
    CompletableFuture<LockQueueCall.Grant> firstAttempt = call(slowQueue, lease);
    CompletableFuture<LockQueueCall.Grant> repeated = call(slowQueue, lease);
    awaitReads();
    cancelWithDelayedCleanUp(firstAttempt);
    slowReplica.holdProposals(false);
    assertThat(keys()).hasSize(2);
    repeated.cancel(false);
    await(() -> keys().size() == 1);
  }

  @Test
  void cleanUpIsRepeatedIfTheLeaderIsOverloaded() throws Exception {
    resultOf(call(newLease()));
    CompletableFuture<LockQueueCall.Grant> waiting = call(newLease());
    awaitReads();
    assertThat(keys()).hasSize(2);
    replica.rejectNextProposal();
    waiting.cancel(false);
    await(() -> keys().size() == 1);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void joinWithUnknownOutcomeLeavesNoKey(boolean arrivesAfterWithdrawal) throws Exception {
    long lease = newLease();
    CompletableFuture<Runnable> join = replica.loseNextProposal();
    replica.holdProposals(!arrivesAfterWithdrawal);
    assertFails(KvError.TIMEOUT, call(lease));
    resultOf(join).run();
    replica.holdProposals(false);
    assertThat(keys()).isEmpty();
  }

  @Test
  void callSucceedsAlthoughAnEarlierAttemptFencesItsJoin() throws Exception {
    long lease = newLease();
    slowReplica.holdProposals(true);
    CompletableFuture<LockQueueCall.Grant> repeated = call(slowQueue, lease);
    var _ = replica.loseNextProposal();
    assertFails(KvError.TIMEOUT, call(lease));
    slowReplica.holdProposals(false);
    assertThat(resultOf(repeated).ticket().createRevision())
        .isEqualTo(keys().get(0).getCreateRevision());
  }

  @Test
  void withdrawalWithUnknownOutcomeIsRepeatedAndCountsOnce() throws Exception {
    resultOf(call(newLease()));
    long lease = newLease();
    CompletableFuture<LockQueueCall.Grant> firstAttempt = call(slowQueue, lease);
    CompletableFuture<LockQueueCall.Grant> repeated = call(lease);
    awaitReads();
    CompletableFuture<Runnable> withdrawal = slowReplica.loseNextProposal();
    cancelWithDelayedCleanUp(firstAttempt);
    slowReplica.holdProposals(false);
    resultOf(withdrawal).run();
    assertThat(keys()).hasSize(2);
    repeated.cancel(false);
    await(() -> keys().size() == 1);
  }

  @Test
  void holderBeyondTheLimitOfClaimsKeepsItsKey() throws Exception {
    long lease = newLease();
    List<TicketClaim> claims =
        Stream.generate(() -> queue.newClaim(lease)).limit(ClaimTable.CLAIMS_PER_KEY_MAX).toList();
    for (TicketClaim claim : claims) {
      resultOf(queue.join(claim, ByteString.EMPTY));
    }
    resultOf(call(lease));
    for (TicketClaim claim : claims) {
      resultOf(queue.leave(claim.toBuilder().setAction(TicketClaim.Action.WITHDRAW).build(), true));
    }
    assertThat(keys()).hasSize(1);
  }

  @Test
  void delayedCleanUpSparesRecreatedKey() throws Exception {
    resultOf(call(newLease()));
    long lease = newLease();
    CompletableFuture<LockQueueCall.Grant> firstAttempt = call(slowQueue, lease);
    awaitReads();
    cancelWithDelayedCleanUp(firstAttempt);
    KeyValue old = keys().get(1);
    resultOf(queue.release(new LockTicket(old.getKey(), old.getCreateRevision())));
    CompletableFuture<LockQueueCall.Grant> second = call(lease);
    CompletableFuture<LockQueueCall.Grant> third = call(slowQueue, lease);
    slowReplica.holdProposals(false);
    awaitReads();
    cancelWithDelayedCleanUp(third);
    slowReplica.holdProposals(false);
    assertThat(keys()).hasSize(2);
    assertThat(second).isNotDone();
  }

  @Test
  void delayedUnlockSparesLockThatWasAcquiredAgain() throws Exception {
    long lease = newLease();
    LockTicket first = resultOf(call(lease)).ticket();
    slowReplica.holdProposals(true);
    new ScriptedClient(TestMember.serving(new LockService(slowQueue.kv(), hub)::serve), Rpc.UNLOCK)
        .sendOnly(UnlockRequest.newBuilder().setKey(first.key()).build());
    await(() -> slowReplica.heldProposals() == 1);
    resultOf(queue.release(first));
    resultOf(call(lease));
    slowReplica.holdProposals(false);
    assertThat(keys()).hasSize(1);
  }

  /** Cancels a call of the slow member, and waits until the member has proposed its clean-up. */
  private void cancelWithDelayedCleanUp(CompletableFuture<?> call) {
    slowReplica.holdProposals(true);
    call.cancel(false);
    await(() -> slowReplica.heldProposals() == 1);
  }

  @Test
  void callCancelledDuringRecheckLeavesNoKey() throws Exception {
    LockQueueCall.Grant first = resultOf(call(newLease()));
    CompletableFuture<LockQueueCall.Grant> second = call(newLease());
    awaitReads();
    replica.holdBarriers(true);
    assertThat(queue.release(first.ticket()).get(20, TimeUnit.SECONDS).getSucceeded()).isTrue();
    // The ticket is first in the applied state, but the linearizable read is still delayed.
    await(() -> replica.heldBarriers() == 1);
    assertThat(second).isNotDone();
    second.cancel(false);
    replica.holdBarriers(false);
    await(() -> keys().isEmpty());
  }

  @Test
  void scanOfALongQueueWaitsLikeOtherLongReads() throws Exception {
    for (int i = 0; i < 2_000; i++) {
      propose(
          KvCommand.newBuilder()
              .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("job/k" + i))));
    }
    CompletableFuture<Long> otherRead = new CompletableFuture<>();
    reads.executeLong(new ClientId("other", ""), otherRead::join);
    try {
      var _ = call(newLease());
      awaitReads();
      assertThat(reads.load().waiting()).isEqualTo(1);
    } finally {
      otherRead.complete(0L);
    }
  }

  @Test
  void callCancelledWhileItsReadWaitsForMemoryLeavesNoKey() throws Exception {
    putLongKey();
    responses.open().set(responses.bytesMax());
    CompletableFuture<LockQueueCall.Grant> call = call(newLease());
    awaitReads();
    assertThat(keys()).hasSize(2);

    call.cancel(false);
    await(() -> keys().size() == 1);
  }

  @Test
  void waitingCallKeepsNoMemoryOfItsRead() throws Exception {
    putLongKey();
    var _ = call(newLease());
    awaitReads();
    assertThat(responses.used()).isZero();
  }

  private void putLongKey() throws Exception {
    ByteString key = queue.prefix().concat(ByteString.copyFrom(new byte[10_000]));
    propose(KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(key)));
  }

  @Test
  void recreatedKeyIsNewTicket() throws Exception {
    LockQueueCall.Grant first = resultOf(call(newLease()));
    long lease = newLease();
    CompletableFuture<LockQueueCall.Grant> oldCall = call(lease);
    await(() -> keys().size() == 2);
    replica.holdBarriers(true);
    KeyValue old = keys().get(1);
    LockTicket ticket = new LockTicket(old.getKey(), old.getCreateRevision());
    assertThat(queue.release(ticket).get(20, TimeUnit.SECONDS).getSucceeded()).isTrue();
    CompletableFuture<LockQueueCall.Grant> newCall = call(lease);
    await(() -> keys().size() == 2);
    replica.holdBarriers(false);
    assertFails(KvError.LOCK_LOST, oldCall);
    assertThat(queue.release(first.ticket()).get(20, TimeUnit.SECONDS).getSucceeded()).isTrue();
    assertThat(resultOf(newCall).ticket().createRevision()).isGreaterThan(ticket.createRevision());
  }

  @Test
  void stoppingMemberKeepsKeysOfClientLeases() throws Exception {
    resultOf(call(newLease()));
    long lease = newLease();
    CompletableFuture<LockQueueCall.Grant> second = call(lease);
    await(() -> keys().size() == 2);
    CompletableFuture<LockQueueCall.Grant> third = call(0);
    await(() -> keys().size() == 3);
    hub.close();
    assertFails(KvError.SERVER_STOPPED, second);
    assertFails(KvError.SERVER_STOPPED, third);
    await(() -> keys().size() == 2);
    assertThat(keys().get(1).getLease()).isEqualTo(lease);
    TicketClaim retried = queue.newClaim(lease);
    resultOf(queue.join(retried, ByteString.EMPTY));
    resultOf(queue.leave(retried.toBuilder().setAction(TicketClaim.Action.WITHDRAW).build(), true));
    assertThat(keys()).as("the stopped call has no claim any more").hasSize(1);
    assertFails(KvError.SERVER_STOPPED, call(newLease()));
  }

  @Test
  void deletionWaiterCompletesIfHistoryIsCompacted() throws Exception {
    ByteString key = ByteString.copyFromUtf8("k");
    for (int i = 0; i < 5; i++) {
      propose(KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(key)));
    }
    propose(KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(5)));
    var deletion = LocalWatch.ofDeletion(hub, List.of(key), 2).open();
    assertThat(deletion.get(20, TimeUnit.SECONDS)).isEmpty();
  }

  @Test
  void slowObserverIgnoresTheCompactionOfAWatchThatHasEnded() throws Exception {
    LockTicket first = resultOf(call(newLease())).ticket();
    ManualRuntime manual = new ManualRuntime(1);
    WatchHub lagging =
        new WatchHub(
            state.events(),
            WatchConfig.DEFAULT,
            kv::headerAt,
            manual.lane("watch-hub"),
            Runnable::run,
            manual::nanoTime,
            ClientMemory.UNLIMITED);
    ScriptedClient observer =
        new ScriptedClient(
            TestMember.serving(new ElectionService(kv, lagging)::serve), Rpc.OBSERVE);
    observer.sendOnly(LeaderRequest.newBuilder().setName(queue.name()).build());
    await(() -> observer.sent.size() == 1);
    awaitReads();
    manual.runDueTasks();

    // The hub buffers the deletion, and then the cancellation of the same watch.
    resultOf(queue.release(first));
    lagging.onRestored();
    manual.runDueTasks();
    resultOf(call(newLease()));
    propose(KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(queue.name())));
    propose(KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(5)));
    lagging.onRestored();
    manual.runDueTasks();

    observer.ready = true;
    observer.events.onReady();
    // Advance the manual runtime on the only read thread, so that no read uses it at the same time.
    resultOf(
        kv.readApplied(
            new TestCall(), (view, memory) -> manual.runUntil(() -> false, Duration.ofMillis(1))));
    awaitReads();
    assertThat(observer.sent).as("one response for each leader").hasSize(2);
  }

  @Test
  void deletionWaiterFailsIfThereIsNoMemoryForItsWatches() {
    ClientMemory unlimited = ClientMemory.UNLIMITED;
    ClientMemory full =
        new ClientMemory(
            unlimited.responses(),
            unlimited.requests(),
            unlimited.leases(),
            unlimited.pool().withWatchBytes(1),
            unlimited.rejections());
    try (WatchHub fullHub =
        new WatchHub(
            state.events(),
            WatchConfig.DEFAULT,
            revision -> router.header(revision).build(),
            runtime.lane("hub"),
            Runnable::run,
            runtime::nanoTime,
            full)) {
      fullHub.start();
      var deletion =
          LocalWatch.ofDeletion(fullHub, List.of(ByteString.copyFromUtf8("k")), 2).open();
      assertFails(KvError.TOO_MANY_REQUESTS, deletion);
    }
  }

  private CompletableFuture<LockQueueCall.Grant> call(long lease) {
    return call(queue, lease);
  }

  private CompletableFuture<LockQueueCall.Grant> call(LockQueue through, long lease) {
    return new LockQueueCall<>(
            through,
            new TestCall(),
            hub,
            new LockQueueCall.Options(lease, ByteString.EMPTY, false, KvError.LOCK_LOST),
            grant -> grant)
        .start();
  }

  private final class TestCall implements Call {
    private final ResponseMemory memory = new ResponseMemory(responses, 1);

    @Override
    public @Nullable Caller caller() {
      return null;
    }

    @Override
    public Credentials credentials() {
      throw new AssertionError("locks don't check permissions themselves");
    }

    @Override
    public ClientId client() {
      return new ClientId("", "");
    }

    @Override
    public @Nullable Executor loop() {
      return null;
    }

    @Override
    public ResponseMemory memory() {
      return memory;
    }

    @Override
    public boolean isClosed() {
      return false;
    }
  }

  /** Waits until all earlier calls have checked their position. */
  private void awaitReads() throws Exception {
    long revision =
        resultOf(kv.readApplied(new TestCall(), (view, memory) -> view.currentRevision()));
    assertThat(revision).isPositive();
  }

  private CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
    return router
        .propose(
            KvCommand.newBuilder()
                .setLeaseGrant(request.toBuilder().setID(lastLease.incrementAndGet())))
        .thenApply(result -> CommandResults.of(result, LeaseGrantResponse.class));
  }

  private long newLease() throws Exception {
    return kv.grantLease(60).get(20, TimeUnit.SECONDS);
  }

  private void propose(KvCommand.Builder command) throws Exception {
    assertThat(router.propose(command).get(20, TimeUnit.SECONDS)).isNotNull();
  }

  private List<Long> leases() {
    return state.leases().all().stream().map(LeaseRecord::id).toList();
  }

  private List<KeyValue> keys() {
    try (ReadView view = state.view()) {
      return view.range(
              RangeRequest.newBuilder()
                  .setKey(queue.prefix())
                  .setRangeEnd(queue.prefixEnd())
                  .setSortTarget(RangeRequest.SortTarget.CREATE)
                  .setSortOrder(RangeRequest.SortOrder.ASCEND)
                  .build())
          .getKvsList();
    }
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("timeout").isLessThan(deadline);
      Thread.onSpinWait();
    }
  }

  private static void assertFails(KvError error, CompletableFuture<?> call) {
    assertThatThrownBy(() -> call.get(20, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOfSatisfying(KvException.class, e -> assertThat(e.error()).isEqualTo(error));
  }

  private static <T> T resultOf(CompletableFuture<T> call) throws Exception {
    return call.get(20, TimeUnit.SECONDS);
  }
}
