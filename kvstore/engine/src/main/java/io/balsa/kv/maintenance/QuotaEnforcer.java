package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.request.AdmissionControl;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.Alarm;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the storage quota of this member. Checks each command before it is proposed, and rejects the command if it
 * would exceed the quota. Also raises the NOSPACE alarm, which makes every member reject commands that need space.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class QuotaEnforcer {
  /*
   * The quota limits the live bytes, which are the same on all members. An alarm therefore never reflects one member's disk or files.
   * A full store recovers without an operator, because deletes and compactions are still admitted:
   *
   *   full ──► NOSPACE ──► clients delete and compact ──► history is removed ──► below 90 % ──► NOSPACE is disarmed
   *
   * Between measurements, the costs of the commands that this member admits are added to the measured size. Commands that other
   * members admit, and copied values, count only once they are applied, so the store can exceed its quota by the size of the commands in flight.
   */

  /**
   * The number of measurements after which this member disarms a needless NOSPACE alarm of another member, which may have failed.
   * It doesn't do so at once, because a member with a lower quota would raise its alarm again.
   */
  static final int PATIENCE = 20;

  private static final Logger LOG = LoggerFactory.getLogger(QuotaEnforcer.class);

  private final KvStateMachine state;
  private final RequestRouter router;
  private final MemberId self;
  private final QuotaConfig config;

  /**
   * The total of all bytes ever written, as of the latest measurement. Removed bytes are subtracted at each check, so they count
   * at once.
   */
  private volatile long measuredWrittenBytes;

  /** The total cost of the commands that were admitted since the latest measurement. */
  private final AtomicLong admittedBytes = new AtomicLong();

  /** The latest update of an alarm. Never fails. */
  private final AtomicReference<CompletableFuture<Void>> alarmUpdate =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  /** The consecutive measurements that found an alarm although the store had room. Used only by {@link #measure}. */
  private int needlessAlarms;

  public QuotaEnforcer(
      KvStateMachine state, RequestRouter router, MemberId self, QuotaConfig config) {

    this.state = state;
    this.router = router;
    this.self = self;
    this.config = config;

    this.measuredWrittenBytes = state.applied().writtenBytes();
  }

  /**
   * Returns an admission control that checks the quota after the other checks. If only operators disarm alarms, a refusal waits
   * until the NOSPACE alarm is raised, because clients then expect to see the alarm at once, as with etcd.
   */
  public AdmissionControl after(AdmissionControl others) {
    AdmissionControl all = others.and(AdmissionControl.of(this::refusal));
    return config.manualDisarm()
        ? (command, proposal) -> all.check(command, proposal).thenCompose(this::awaitAlarm)
        : all;
  }

  private CompletableFuture<Optional<KvError>> awaitAlarm(Optional<KvError> refusal) {
    return refusal.isEmpty()
        ? AdmissionControl.admitted()
        : latestUpdate().thenApply(done -> refusal);
  }

  /** Throws if an alarm or the standby mode forbids the command. A rule for {@link AdmissionControl#ofState}. */
  public void checkAlarms(KvCommandOrBuilder command) {
    Optional<KvError> refusal = state.alarms().proposalRefusal(command);
    if (refusal.isPresent()) {
      throw refusal.get().exception();
    }
  }

  private Optional<KvError> refusal(KvCommandOrBuilder command) {
    long cost = SpaceCost.of(command);
    if (cost == 0 || admit(cost)) {
      return Optional.empty();
    }
    raiseAlarm();
    return Optional.of(KvError.NO_SPACE);
  }

  private boolean admit(long cost) {
    long admitted = admittedBytes.addAndGet(cost);
    long written = Math.max(measuredWrittenBytes + admitted, state.applied().writtenBytes() + cost);
    if (config.isWithinQuota(written - state.space().releasedBytes())) {
      return true;
    }
    admittedBytes.addAndGet(-cost);
    return false;
  }

  /** Measures the store, and updates the alarms. Called periodically, by one thread at a time, after the node has started. */
  void measure() {
    long bytes = usedBytes();
    admittedBytes.set(0); // First, because the new size includes these commands.
    measuredWrittenBytes = state.applied().writtenBytes();
    if (config.manualDisarm()) {
      // Only a rejected command raises the alarm. Otherwise, an operator couldn't disarm it while
      // the store is full.
      return;
    }
    if (!config.isWithinQuota(bytes)) {
      raiseAlarm();
    }
    List<Alarm> needless =
        state.alarms().active().stream()
            .filter(alarm ->
                alarm.type() == AlarmType.NOSPACE
                    && alarm.raisedBy() == Alarm.RaisedBy.MEMBER
                    && config.hasHeadroom(bytes))
            .toList();
    needlessAlarms = needless.isEmpty() ? 0 : needlessAlarms + 1;
    for (Alarm alarm : needless) {
      if (alarm.memberId() == self.value() || needlessAlarms % PATIENCE == 0) {
        // Pass a read barrier first. A member that can't apply entries would keep seeing this
        // alarm, and so disarm all later alarms too.
        updateAlarm(() -> router.readBarrier().thenCompose(passed -> disarm(alarm)));
      }
    }
  }

  private long usedBytes() {
    return state.applied().writtenBytes() - state.space().releasedBytes();
  }

  private long compacted() {
    return state.applied().compacted();
  }

  private CompletableFuture<Void> disarm(Alarm alarm) {
    if (!config.hasHeadroom(usedBytes())) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.info(
        "disarming the NOSPACE alarm: the store uses {} bytes (quota {})",
        usedBytes(),
        quotaBytes());
    return report(alarm.memberId(), false);
  }

  /** Raises the alarm, unless the store is full only on this member, which has yet to apply or finish a compaction. */
  private void raiseAlarm() {
    long compacted = compacted();
    if (!state.space().isSettled()
        || state.alarms().find(self.value(), AlarmType.NOSPACE).isPresent()) {
      return;
    }
    updateAlarm(() -> router.readBarrier().thenCompose(passed -> raiseAt(compacted)));
  }

  private CompletableFuture<Void> raiseAt(long compacted) {
    if (compacted != compacted()) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.warn(
        "raising the NOSPACE alarm: the store uses {} bytes (quota {}); to free space, delete keys and compact the history; 'balsactl top' shows the heaviest clients",
        usedBytes(),
        quotaBytes());
    return report(self.value(), true);
  }

  private CompletableFuture<Void> report(long member, boolean full) {
    SpaceReport report = SpaceReport.newBuilder().setMemberId(member).setFull(full).build();
    return router.propose(KvCommand.newBuilder().setSpaceReport(report)).thenAccept(done -> {});
  }

  /** Starts an update unless one is in progress. */
  private void updateAlarm(Supplier<CompletableFuture<?>> update) {
    CompletableFuture<Void> previous = latestUpdate();
    if (previous.isDone() && alarmUpdate.compareAndSet(previous, new CompletableFuture<>())) {
      var _ = update.get().whenComplete((done, failure) -> onAlarmUpdated(failure));
    }
  }

  private CompletableFuture<Void> latestUpdate() {
    return Objects.requireNonNull(alarmUpdate.get());
  }

  private void onAlarmUpdated(@Nullable Throwable failure) {
    latestUpdate().complete(null);
    if (failure != null) {
      LOG.warn("failed to update the NOSPACE alarm: {}", failure.getMessage());
    }
  }

  public long quotaBytes() {
    return config.quotaBytes();
  }
}
