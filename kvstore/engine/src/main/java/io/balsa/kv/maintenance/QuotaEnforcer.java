package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the storage quota of this member. Checks each command before it is proposed, and rejects the command if it
 * would exceed the quota. Also raises the NOSPACE alarm, which makes every member reject commands that need space.
 *
 * <p>Thread-safe. {@link #refusal} is fast; measuring and reclaiming space run on two separate lanes.
 */
public final class QuotaEnforcer implements AutoCloseable {
  /*
   * A full store recovers without an operator, because deletes and compactions are still admitted:
   *
   *   full ──► NOSPACE ──► clients delete and compact ──► history is removed ──► reclaim ──► below 90 % ──► NOSPACE is disarmed
   *
   * Removing history only adds tombstones to the database. The disk space is freed when RocksDB rewrites its files.
   * Normally, writes cause RocksDB to rewrite files, but a full store rejects writes. Therefore, while the alarm is
   * active, this class reclaims space once after each compaction.
   *
   * Measuring the store's size acquires a lock in the store. Therefore the size is measured only at intervals and
   * before a command is rejected. Between measurements, the costs of the commands that this member admits are added to
   * the measured size. Commands that other members admit are counted only by the next measurement, so the store can
   * exceed its quota by the size of the commands in flight.
   *
   * The disk reserve (FreeDiskSpace) acts as a second quota: a member whose free disk space has shrunk to the reserve
   * is also full.
   */

  /** The maximum number of copies of a value on disk: two in the log (WAL and file) and two in state files. */
  private static final int COPIES_MAX = 4;

  private static final Duration RECLAIM_RETRY = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(QuotaEnforcer.class);

  private final KvStateMachine state;
  private final RequestRouter router;
  private final MemberId self;
  private final QuotaConfig config;
  private final FreeDiskSpace disk;
  private final PrefixTraffic traffic;
  private final Lane measuring;
  private final SpaceReclaimer reclaimer;

  private volatile long measuredBytes;

  /** The free disk space without the reserve, at the latest measurement. */
  private volatile long headroomBytes;

  /** The total cost of the commands that were admitted since the latest measurement. */
  private final AtomicLong admittedBytes = new AtomicLong();

  private final AtomicBoolean isUpdatingAlarm = new AtomicBoolean();

  // The following fields are confined to the measuring lane.

  /** The compacted revision for which space was last reclaimed. */
  private long lastReclaimed = Long.MIN_VALUE;

  /** The revision of the compaction to which {@link #removal} belongs. */
  private long compaction;

  /** Completes when the latest compaction has deleted the old revisions; null if no deletion is pending. */
  private @Nullable CompletableFuture<Void> removal;

  public QuotaEnforcer(
      RaftRuntime runtime,
      KvStateMachine state,
      RequestRouter router,
      MemberId self,
      QuotaConfig config,
      FreeDiskSpace disk,
      PrefixTraffic traffic) {
    this.disk = disk;
    this.traffic = traffic;
    this.state = state;
    this.router = router;
    this.self = self;
    this.config = config;
    this.reclaimer = new SpaceReclaimer(runtime, state);
    this.measuring = runtime.lane("kv-space");
    this.measuredBytes = state.dbSize();
    this.headroomBytes = disk.headroomBytes();
  }

  /** Starts the measurements. Call once, after the Raft node has started, because alarms are replicated through Raft. */
  public void start() {
    measuring.repeat(config.measurementInterval(), this::measure);
  }

  /** Returns the error to reject a command with, or empty to admit it. */
  public Optional<KvError> refusal(KvCommandOrBuilder command) {
    Optional<KvError> alarmRefusal = state.alarms().refusal(command);
    if (alarmRefusal.isPresent()) {
      return alarmRefusal;
    }
    long cost = SpaceCost.of(command);
    if (cost == 0 || admit(cost) || measureAndAdmit(cost)) {
      return Optional.empty();
    }
    updateAlarm(true);
    return Optional.of(KvError.NO_SPACE);
  }

  private boolean admit(long cost) {
    long admitted = admittedBytes.addAndGet(cost);
    if (config.isWithinQuota(measuredBytes + admitted) && headroomBytes > COPIES_MAX * admitted) {
      return true;
    }
    admittedBytes.addAndGet(-cost);
    return false;
  }

  /**
   * Retries an admission, which may have missed freed space or overlapped with {@link #measure}. Commands may be in flight, so
   * {@link #admittedBytes} isn't reset.
   */
  private boolean measureAndAdmit(long cost) {
    long bytes = state.dbSize();
    long headroom = disk.headroomBytes();
    if (bytes < measuredBytes || headroom > headroomBytes) {
      measuredBytes = bytes;
      headroomBytes = headroom;
    }
    return admit(cost);
  }

  /** Measures the store and the disk, then updates the alarm or reclaims space. Called by one thread at a time. */
  void measure() {
    headroomBytes = disk.headroomBytes();
    long bytes = state.dbSize();
    admittedBytes.set(0); // First, because the new size includes these commands.
    measuredBytes = bytes;
    Optional<Alarm> alarm = ownAlarm();
    if (config.manualDisarm()) {
      // Only a rejected command raises the alarm. Otherwise, an operator couldn't disarm it while
      // the store is full.
      return;
    }
    if (alarm.isEmpty()) {
      if (!config.isWithinQuota(measuredBytes) || headroomBytes <= 0) {
        updateAlarm(true);
      }
    } else if (alarm.get().raisedBy() == Alarm.RaisedBy.MEMBER) {
      if (config.hasHeadroom(measuredBytes) && hasHeadroom()) {
        updateAlarm(false);
      } else {
        reclaimAfterCompaction();
      }
    }
  }

  /** Whether so much disk space is free that the next put wouldn't raise the alarm again. */
  private boolean hasHeadroom() {
    return headroomBytes > disk.reserveBytes() / 4;
  }

  private void reclaimAfterCompaction() {
    if (removal == null) {
      compaction = state.events().compactedRevision();
      if (compaction == lastReclaimed) {
        return;
      }
      removal = state.compactionDone(compaction);
    }
    if (removal.isDone()) {
      lastReclaimed = removal.isCompletedExceptionally() ? lastReclaimed : compaction;
      removal = null;
      var unused =
          reclaimer
              .reclaim()
              .whenCompleteAsync((done, failure) -> retryIfFailed(failure), measuring);
    }
  }

  /** Retries a failed reclaim after a pause. The reclaim itself needs free space, which may be available by then. */
  private void retryIfFailed(@Nullable Throwable failure) {
    if (failure == null) {
      return;
    }
    LOG.warn(
        "can't reclaim disk space: {}; retrying in {} s",
        KvException.unwrap(failure).getMessage(),
        RECLAIM_RETRY.toSeconds());
    measuring.schedule(RECLAIM_RETRY, () -> lastReclaimed = Long.MIN_VALUE);
  }

  private Optional<Alarm> ownAlarm() {
    return state.alarms().find(self.value(), AlarmType.NOSPACE);
  }

  private void updateAlarm(boolean full) {
    if (full == ownAlarm().isPresent() || !isUpdatingAlarm.compareAndSet(false, true)) {
      return;
    }
    if (full) {
      LOG.warn(
          "raising the NOSPACE alarm: the store uses {} bytes (quota {}), the disk has {} bytes"
              + " free above its reserve; to free space, delete keys and compact the history; {}",
          measuredBytes,
          quotaBytes(),
          headroomBytes,
          traffic.describeWrites());
    } else {
      LOG.info(
          "disarming the NOSPACE alarm: the store uses {} bytes (quota {}), the disk has {} bytes"
              + " free above its reserve",
          measuredBytes,
          quotaBytes(),
          headroomBytes);
    }
    SpaceReport report = SpaceReport.newBuilder().setMemberId(self.value()).setFull(full).build();
    var unused =
        router
            .propose(KvCommand.newBuilder().setSpaceReport(report))
            .whenComplete((done, failure) -> onAlarmUpdated(failure));
  }

  private void onAlarmUpdated(@Nullable Throwable failure) {
    isUpdatingAlarm.set(false);
    if (failure != null) {
      LOG.warn("failed to update the NOSPACE alarm: {}", failure.getMessage());
    }
  }

  /** Frees the disk space of all data that was deleted before this call, and then completes the returned future. */
  public CompletableFuture<Void> reclaim() {
    return reclaimer.reclaim();
  }

  public long quotaBytes() {
    return config.quotaBytes();
  }

  /** Stops the measurements, and waits for the one in progress. Reclaims end when the store is closed. */
  @Override
  public void close() {
    measuring.close();
  }
}
