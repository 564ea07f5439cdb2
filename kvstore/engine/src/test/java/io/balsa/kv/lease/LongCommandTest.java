package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.store.HeapStore;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Renewals while committed commands wait for the state machine. */
class LongCommandTest {
  private static final LeaseConfig CONFIG = LeaseConfig.of(Duration.ofSeconds(1));

  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final LocalTestReplica.Log log = new LocalTestReplica.Log(state);
  private final LocalTestReplica replica = new LocalTestReplica(log);
  private final Queue<Runnable> lane = new ArrayDeque<>();
  private long nanos;
  private final Lessor lessor = new Lessor(replica, state.leases(), CONFIG, () -> nanos, lane::add);

  @BeforeEach
  void grantLeases() {
    state.addListener(lessor);
    lead();
    grant(7);
    grant(8);
  }

  @AfterEach
  void closeState() {
    state.close();
  }

  @Test
  void renewalIsAnsweredUnlessACommittedCommandMayChangeTheAnswer() {
    beginLongCommand();
    commit(KvCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(8)));
    assertThat(renew(7, "")).isCompletedWithValue(10L);
    assertThat(renew(9, "")).isCompletedWithValue(0L);
    grant(9);
    CompletableFuture<Long> revoked = renew(8, "");
    CompletableFuture<Long> granted = renew(9, "");
    log.holdApply(false);
    assertThat(revoked).isCompletedWithValue(0L);
    assertThat(granted).isCompletedWithValue(10L);
  }

  @Test
  void keyOfAnotherCertificateDelaysNoRenewalWithoutAuthentication() {
    beginLongCommand();
    commit(
        KvCommand.newBuilder()
            .setCaller(Caller.newBuilder().setUser("owner"))
            .setPut(PutRequest.newBuilder().setLease(7)));
    assertThat(renew(7, "other")).isCompletedWithValue(10L);
  }

  @Test
  void renewalWaitsForCommandsThatMayTakeItsPermission() {
    commit(KvCommand.newBuilder().setUserAdd(AuthUserAddRequest.newBuilder().setName("root")));
    commit(
        KvCommand.newBuilder()
            .setUserGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
    commit(KvCommand.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    beginLongCommand();
    RequestOp.Builder attach =
        RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setLease(7));
    commit(
        KvCommand.newBuilder()
            .setCaller(Caller.newBuilder().setUser("owner"))
            .setTxn(TxnRequest.newBuilder().addFailure(attach)));
    assertThat(renew(7, "other")).isNotDone();
    assertThat(renew(7, "owner")).isCompletedWithValue(10L);
    commit(
        KvCommand.newBuilder().setUserDelete(AuthUserDeleteRequest.newBuilder().setName("owner")));
    assertThat(renew(8, "owner")).isNotDone();
  }

  @Test
  void renewalWithoutPermissionDoesNotOvertake() {
    beginLongCommand();
    CompletableFuture<Long> denied =
        lessor.renew(
            7,
            "",
            () -> {
              throw KvError.PERMISSION_DENIED.exception();
            });
    assertThat(renew(8, "")).isCompletedWithValue(10L);
    log.holdApply(false);
    assertThat(denied).isCompletedExceptionally();
  }

  @Test
  void answeredRenewalIsForgottenBeforeTheCommandEnds() {
    beginLongCommand();
    CompletableFuture<Void> permitted = CompletableFuture.completedFuture(null);
    Supplier<CompletableFuture<Void>> permission = () -> permitted;
    WeakReference<?> retained = new WeakReference<>(permission);
    CompletableFuture<Long> renewal = lessor.renew(7, "", permission);
    permission = null;
    advance(1);
    assertThat(renewal).isCompletedWithValue(10L);
    System.gc();
    assertThat(retained.get()).isNull();
  }

  @Test
  void longCommandDoesNotCountAgainstALease() {
    beginLongCommand();
    advance(60);
    log.holdApply(false);
    advance(8);
    assertThat(state.leases().lookup(7)).isPresent();
    advance(2);
    assertThat(state.leases().lookup(7)).isEmpty();
  }

  @Test
  void hungPermissionCheckDoesNotCountAgainstALease() {
    CompletableFuture<Void> check = new CompletableFuture<>();
    CompletableFuture<Long> renewal = lessor.renew(7, "", () -> check);
    advance(60);
    check.complete(null);
    assertThat(renewal).isCompletedWithValue(10L);
  }

  @Test
  void slowQueueOfPermissionChecksDoesNotCountAgainstALease() {
    Queue<CompletableFuture<Void>> checks = new ArrayDeque<>();
    Supplier<CompletableFuture<Void>> queued =
        () -> {
          CompletableFuture<Void> check = new CompletableFuture<>();
          checks.add(check);
          return check;
        };
    for (int i = 0; i < 100; i++) {
      var _ = lessor.renew(8, "", queued);
    }
    CompletableFuture<Long> last = lessor.renew(7, "", queued);
    while (!checks.isEmpty()) {
      tick();
      checks.remove().complete(null);
    }
    assertThat(last).isCompletedWithValue(10L);
  }

  @Test
  void leaseEndsAlthoughACommandOrARenewalIsLateAtEachTick() {
    for (int i = 0; i < 60; i++) {
      CompletableFuture<Void> check = new CompletableFuture<>();
      var _ = lessor.renew(8, "", () -> check);
      tick();
      log.holdApply(false);
      beginLongCommand();
      tick();
      check.complete(null);
    }
    assertThat(state.leases().lookup(7)).isEmpty();
  }

  @Test
  void newLeaderClearsAnUnappliedDeadlineBeforeItAnswers() {
    lead();
    beginLongCommand();
    advance(1); // The deadlines of the inherited leases follow the command.
    lead();
    replica.holdProposals(true);
    CompletableFuture<Long> renewal = renew(7, "");
    assertThat(renewal).isNotDone();
    replica.holdProposals(false);
    advance(1);
    assertThat(renewal).isCompletedWithValue(10L);
    log.holdApply(false);
    assertThat(state.leases().all())
        .extracting(LeaseRecord::isCheckpointed)
        .containsExactly(false, true);
  }

  private void beginLongCommand() {
    log.holdApply(true);
    commit(
        KvCommand.newBuilder()
            .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"))));
  }

  private CompletableFuture<Long> renew(long id, String user) {
    CompletableFuture<Long> renewal =
        lessor.renew(id, user, () -> CompletableFuture.completedFuture(null));
    advance(1);
    return renewal;
  }

  private void lead() {
    log.term++;
    replica.setLeader(true);
    lessor.onStatus(replica.status());
    runLane();
  }

  private void grant(long id) {
    commit(
        KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(10)));
  }

  private void commit(KvCommand.Builder command) {
    var _ = log.append(CommandCodec.encode(command));
  }

  private void advance(int seconds) {
    for (long ticks = Duration.ofSeconds(seconds).dividedBy(CONFIG.tick()); ticks > 0; ticks--) {
      tick();
    }
  }

  private void tick() {
    nanos += CONFIG.tick().toNanos();
    lane.add(lessor::tick);
    runLane();
  }

  private void runLane() {
    while (!lane.isEmpty()) {
      lane.remove().run();
    }
  }
}
