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
import io.balsa.kv.request.ImmediateReplica;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A single member with an in-memory store, which is measured on demand. */
class QuotaEnforcerTest {
  private static final MemberId SELF = new MemberId(7);
  private static final int VALUE_BYTES = 1000;

  /** Never advanced, so that no reclaim in the background changes the size of the store. */
  private final ManualRuntime runtime = new ManualRuntime(1);

  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final RequestRouter router =
      new RequestRouter(
          runtime,
          new ImmediateReplica(state),
          1,
          SELF,
          new RequestRouter.Limits(1 << 20, Duration.ofSeconds(5)));

  /** The clients' router, with admission control. */
  private RequestRouter admitted = router;

  private final Disk disk = new Disk();
  private final List<QuotaEnforcer> enforcers = new ArrayList<>();

  @AfterEach
  void close() {
    enforcers.forEach(QuotaEnforcer::close);
    router.close();
    state.close();
  }

  private RequestRouter admittedBy(QuotaEnforcer quota) {
    return router.withAdmission(
        command -> CompletableFuture.completedFuture(quota.refusal(command)));
  }

  @Test
  void putFailsWhenItReachesTheQuota() {
    long sizeAfter = state.dbSize() + SpaceCost.of(put("a"));
    QuotaEnforcer above = enforcer(sizeAfter + 1, false);
    assertThat(above.refusal(put("a"))).isEmpty();
    QuotaEnforcer at = enforcer(sizeAfter, false);
    assertThat(at.refusal(put("a"))).contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isTrue();
    assertThat(above.refusal(put("a")))
        .as("NOSPACE applies to every member")
        .contains(KvError.NO_SPACE);
  }

  @Test
  void putFailsWhenItExceedsTheQuota() {
    long sizeAfter = state.dbSize() + SpaceCost.of(put("a"));
    assertThat(enforcer(sizeAfter - 1, false).refusal(put("a"))).contains(KvError.NO_SPACE);
  }

  @Test
  void admittedPutsCountUntilTheNextMeasurement() {
    long cost = SpaceCost.of(put("a"));
    QuotaEnforcer enforcer = enforcer(state.dbSize() + 2 * cost + 1, false);
    assertThat(enforcer.refusal(put("a"))).isEmpty();
    assertThat(enforcer.refusal(put("a"))).isEmpty();
    assertThat(enforcer.refusal(put("a"))).contains(KvError.NO_SPACE);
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
    state.reclaimSpace();
    assertThat(enforcer.refusal(put("at once"))).isEmpty();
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
    assertThat(enforcer.refusal(put("a"))).isEmpty();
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
    state.reclaimSpace();
    enforcer.measure();
    assertThat(noSpaceRaised()).isFalse();
    done(put("again"));
  }

  @Test
  void alarmStaysWhileTheStoreIsJustBelowTheQuota() {
    QuotaEnforcer enforcer = fill(50_000);
    QuotaEnforcer barely = enforcer(state.dbSize() * 10 / 9 - 10, false);
    barely.measure();
    assertThat(noSpaceRaised()).isTrue();
    enforcer(state.dbSize() * 10 / 9 + 20, false).measure();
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
    assertThat(full.refusal(put("z"))).contains(KvError.NO_SPACE);
    assertThat(noSpaceRaised()).isTrue();
    done(alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    assertThat(enforcer.refusal(put("z"))).as("the store is still full").contains(KvError.NO_SPACE);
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

  /** A disk with a reserve of 1,000,000 bytes. */
  private static final class Disk implements FreeDiskSpace {
    long usable = Long.MAX_VALUE;

    @Override
    public long usableBytes() {
      return usable;
    }

    @Override
    public long reserveBytes() {
      return 1_000_000;
    }
  }

  @Test
  void fullDiskRaisesTheAlarmUntilSpaceIsFree() {
    QuotaEnforcer enforcer = enforcer(0, false);
    admitted = admittedBy(enforcer);
    done(put("a"));

    disk.usable = 1_000_000;
    enforcer.measure();

    assertThat(noSpaceRaised()).isTrue();
    assertThatThrownBy(() -> admitted.propose(put("b")).join())
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(KvException.class)
        .hasMessageContaining("database space exceeded");
    try (ReadView view = state.view()) {
      assertThat(view.currentRevision()).isEqualTo(2);
    }
    done(delete());

    disk.usable = 1_200_000;
    enforcer.measure();
    assertThat(noSpaceRaised()).as("the next put would raise the alarm again").isTrue();

    disk.usable = 2_000_000;
    enforcer.measure();
    assertThat(noSpaceRaised()).isFalse();
    done(put("c"));
  }

  @Test
  void admittedPutsCountAgainstTheFreeDiskSpace() {
    disk.usable = 1_000_000 + 9 * SpaceCost.of(put("a"));
    QuotaEnforcer enforcer = enforcer(0, false);
    assertThat(enforcer.refusal(put("a"))).isEmpty();
    assertThat(enforcer.refusal(put("a"))).isEmpty();
    assertThat(enforcer.refusal(put("a"))).contains(KvError.NO_SPACE);
  }

  /** Overwrites a key until its history fills the store. */
  private QuotaEnforcer fill(long quotaBytes) {
    QuotaEnforcer enforcer = enforcer(quotaBytes, false);
    admitted = admittedBy(enforcer);
    while (!noSpaceRaised()) {
      var unused = admitted.propose(put("a")).exceptionally(failure -> null).join();
      enforcer.measure();
    }
    return enforcer;
  }

  private QuotaEnforcer enforcer(long quotaBytes, boolean manualDisarm) {
    QuotaEnforcer enforcer =
        new QuotaEnforcer(
            runtime,
            state,
            router,
            SELF,
            QuotaConfig.of(quotaBytes, manualDisarm),
            disk,
            new PrefixTraffic(List.of()));
    enforcers.add(enforcer);
    return enforcer;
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
