package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.request.AdmissionControl;
import io.balsa.kv.request.ImmediateReplica;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A single member with an in-memory store, which is measured on demand. */
class QuotaEnforcerTest {
  private static final MemberId SELF = new MemberId(7);
  private static final int VALUE_BYTES = 1000;

  private final ManualRuntime runtime = new ManualRuntime(1);

  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final ImmediateReplica replica = new ImmediateReplica(state);
  private final RequestRouter router =
      new RequestRouter(
          runtime,
          replica,
          () -> 1,
          SELF,
          new RequestRouter.Limits(1 << 20, Duration.ofSeconds(5)));

  /** The clients' router, with admission control. */
  private RequestRouter admitted = router;

  @AfterEach
  void close() {

    router.close();
    state.close();
  }

  private RequestRouter admittedBy(QuotaEnforcer quota) {
    return router.withAdmission(admission(quota));
  }

  private AdmissionControl admission(QuotaEnforcer quota) {
    return quota.after(AdmissionControl.ofState(router::commandBarrier, quota::checkAlarms));
  }

  @Test
  void putFailsWhenItReachesTheQuota() {
    long sizeAfter = SpaceCost.of(put("a"));
    QuotaEnforcer above = enforcer(sizeAfter + 1, false);
    assertThat(refusal(above, put("a"))).isEmpty();
    QuotaEnforcer at = enforcer(sizeAfter, false);
    assertThat(refusal(at, put("a"))).contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isTrue();
    assertThat(refusal(above, put("a")))
        .as("NOSPACE applies to every member")
        .contains(KvError.NO_SPACE);
  }

  @ParameterizedTest
  @EnumSource(names = {"NOSPACE", "CORRUPT"})
  void memberThatHasYetToApplyADisarmingAdmitsAPut(AlarmType type) {
    KvCommand.Builder alarm = alarm(AlarmRequest.AlarmAction.ACTIVATE);
    alarm.getAlarmBuilder().setAlarm(type);
    done(alarm);
    CompletableFuture<Void> caughtUp = replica.holdBarriers();
    CompletableFuture<KvResult> result = admittedBy(enforcer(10_000, false)).propose(put("a"));

    alarm.getAlarmBuilder().setAction(AlarmRequest.AlarmAction.DEACTIVATE);
    done(alarm);
    caughtUp.complete(null);

    assertThat(result).isCompletedWithValueMatching(KvResult.Ok.class::isInstance);
  }

  @Test
  void putFailsWhenItExceedsTheQuota() {
    long sizeAfter = SpaceCost.of(put("a"));
    assertThat(refusal(enforcer(sizeAfter - 1, false), put("a"))).contains(KvError.NO_SPACE);
  }

  @Test
  void admittedPutsCountUntilTheNextMeasurement() {
    long cost = SpaceCost.of(put("a"));
    QuotaEnforcer enforcer = enforcer(2 * cost + 1, false);
    assertThat(refusal(enforcer, put("a"))).isEmpty();
    assertThat(refusal(enforcer, put("a"))).isEmpty();
    assertThat(refusal(enforcer, put("a"))).contains(KvError.NO_SPACE);
  }

  @Test
  void copiedValuesCountBeforeTheNextMeasurement() {
    admitted = admittedBy(enforcer(4 * VALUE_BYTES, false));
    done(put("a"));
    KvCommand.Builder copy = put("a");
    copy.getPutBuilder().clearValue().setIgnoreValue(true);
    for (int i = 0; i < 3; i++) {
      done(copy);
    }

    rejected(copy);
  }

  @Test
  void storeIsMeasuredAgainBeforeAPutIsRejected() {
    QuotaEnforcer enforcer = fill(50_000);
    done(alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    done(delete());
    done(compact());
    while (state.compactStep()) {
      assertThat(noSpaceRaised()).isFalse();
    }

    assertThat(refusal(enforcer, put("at once"))).isEmpty();
  }

  @Test
  void fullStoreAdmitsOnlyDeletesAndCompactions() {
    fill(50_000);
    long before = state.lastApplied().index();
    rejected(put("z"));
    rejected(
        KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(60)));
    assertThat(state.lastApplied().index()).isEqualTo(before);
    done(delete());
    done(compact());
  }

  @Test
  void negativeQuotaMeansUnlimited() {
    QuotaEnforcer enforcer = enforcer(-1, false);
    assertThat(refusal(enforcer, put("a"))).isEmpty();
    enforcer.measure();
    assertThat(noSpaceRaised()).isFalse();
  }

  @Test
  void measurementDetectsPutsThroughOtherMembers() {
    QuotaEnforcer enforcer = enforcer(10_000, false);
    admitted = admittedBy(enforcer(-1, false));
    for (int i = 0; i < 20; i++) {
      done(put("" + i));
    }
    assertThat(noSpaceRaised()).isFalse();
    enforcer.measure();
    assertThat(noSpaceRaised()).isTrue();
  }

  @Test
  void alarmIsDisarmedWhenSpaceIsFree() {
    QuotaEnforcer enforcer = fill(50_000);
    enforcer.measure();
    assertThat(noSpaceRaised()).as("still full").isTrue();
    done(delete());
    enforcer.measure();
    assertThat(noSpaceRaised()).as("history isn't removed yet").isTrue();
    done(compact());
    while (state.compactStep()) {
      assertThat(noSpaceRaised()).isTrue();
    }

    enforcer.measure();
    assertThat(noSpaceRaised()).isFalse();
    done(put("again"));
  }

  /**
   * The deletions of the compacted revision must not count against the quota. A full store creates no further revision, so no
   * later compaction could remove them.
   */
  @Test
  void storeFullOfKeysWithoutValuesRecoversWithOneDeletionAndOneCompaction() {
    QuotaEnforcer enforcer = enforcer(10_000, false);
    for (int round = 0; round < 3; round++) {
      for (int i = 0; !noSpaceRaised(); i++) {
        assertThat(i).as("keys within the quota").isLessThan(300);
        done(
            KvCommand.newBuilder()
                .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i))));
        enforcer.measure();
      }
      done(delete());
      done(compact());
      while (state.compactStep()) {}
      enforcer.measure();
      assertThat(refusal(enforcer, put("again"))).isEmpty();
    }
  }

  @Test
  void alarmStaysWhileTheStoreIsJustBelowTheQuota() {
    QuotaEnforcer enforcer = fill(50_000);
    QuotaEnforcer barely = enforcer(state.space().liveBytes() * 10 / 9 - 10, false);
    barely.measure();
    assertThat(noSpaceRaised()).isTrue();
    enforcer(state.space().liveBytes() * 10 / 9 + 20, false).measure();
    assertThat(noSpaceRaised()).isFalse();
    enforcer.measure();
  }

  @Test
  void manualDisarmKeepsTheAlarmUntilAnOperatorDisarmsIt() {
    QuotaEnforcer enforcer = fill(50_000);
    QuotaEnforcer manual = enforcer(1_000_000, true);
    manual.measure();
    assertThat(noSpaceRaised()).isTrue();
    done(alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    QuotaEnforcer full = enforcer(10_000, true);
    full.measure();
    assertThat(noSpaceRaised()).as("only a rejected command raises the alarm").isFalse();
    assertThat(refusal(full, put("z"))).contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isTrue();
    done(alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    assertThat(refusal(enforcer, put("z")))
        .as("the store is still full")
        .contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isTrue();
  }

  @Test
  void alarmOfAnOperatorIsNotDisarmed() {
    done(alarm(AlarmRequest.AlarmAction.ACTIVATE));
    enforcer(1_000_000, false).measure();
    assertThat(state.alarms().find(SELF.value(), AlarmType.NOSPACE))
        .hasValueSatisfying(
            alarm -> assertThat(alarm.raisedBy()).isEqualTo(Alarm.RaisedBy.OPERATOR));
  }

  @Test
  void memberThatHasYetToRemoveCompactedHistoryRaisesNoAlarm() {
    for (int i = 0; i < 20; i++) {
      done(put("a"));
    }
    done(compact());
    QuotaEnforcer slow = enforcer(10_000, false);
    slow.measure();
    assertThat(refusal(slow, put("a"))).contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isFalse();
  }

  @Test
  void memberThatHasYetToApplyACompactionRaisesNoAlarmForManualDisarming() {
    for (int i = 0; i < 20; i++) {
      done(put("a"));
    }
    CompletableFuture<Void> caughtUp = replica.holdBarriers();
    CompletableFuture<KvResult> refused = admittedBy(enforcer(10_000, true)).propose(put("a"));
    assertThat(refused).as("the alarm, if any, precedes the response").isNotDone();

    done(compact());
    caughtUp.complete(null);

    assertThat(refused).isCompletedExceptionally();
    assertThat(noSpaceRaised()).isFalse();
  }

  @Test
  void needlessAlarmOfAFailedMemberIsDisarmed() {
    done(
        KvCommand.newBuilder()
            .setSpaceReport(SpaceReport.newBuilder().setMemberId(8).setFull(true)));
    QuotaEnforcer enforcer = enforcer(10_000, false);
    for (int i = 0; i < QuotaEnforcer.PATIENCE; i++) {
      assertThat(refusal(enforcer, put("a"))).contains(KvError.NO_SPACE);
      enforcer.measure();
    }
    assertThat(refusal(enforcer, put("a"))).isEmpty();
  }

  /** Overwrites a key until its history fills the store. */
  private QuotaEnforcer fill(long quotaBytes) {
    QuotaEnforcer enforcer = enforcer(quotaBytes, false);
    admitted = admittedBy(enforcer);
    while (!noSpaceRaised()) {
      var _ = admitted.propose(put("a")).exceptionally(failure -> null).join();
      enforcer.measure();
    }
    return enforcer;
  }

  private QuotaEnforcer enforcer(long quotaBytes, boolean manualDisarm) {
    return new QuotaEnforcer(state, router, SELF, new QuotaConfig(quotaBytes, manualDisarm));
  }

  private Optional<KvError> refusal(QuotaEnforcer quota, KvCommand.Builder command) {
    return admission(quota)
        .check(command, CompletableFuture::new)
        .exceptionally(failure -> Optional.of(((KvException) KvException.unwrap(failure)).error()))
        .join();
  }

  private boolean noSpaceRaised() {
    return state.alarms().find(SELF.value(), AlarmType.NOSPACE).isPresent();
  }

  private void done(KvCommand.Builder command) {
    assertThat(admitted.propose(command).join()).isInstanceOf(KvResult.Ok.class);
  }

  private void rejected(KvCommand.Builder command) {
    assertThatThrownBy(() -> admitted.propose(command).join())
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            KvException.class, e -> assertThat(e.error()).isEqualTo(KvError.NO_SPACE));
  }

  private static KvCommand.Builder put(String key) {
    return KvCommand.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES])));
  }

  private static KvCommand.Builder delete() {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    return KvCommand.newBuilder()
        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(zero).setRangeEnd(zero));
  }

  private KvCommand.Builder compact() {
    return KvCommand.newBuilder()
        .setCompaction(
            CompactionRequest.newBuilder().setRevision(state.events().currentRevision()));
  }

  private static KvCommand.Builder alarm(AlarmRequest.AlarmAction action) {
    return KvCommand.newBuilder()
        .setAlarm(
            AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(SELF.value())
                .setAlarm(AlarmType.NOSPACE));
  }
}
