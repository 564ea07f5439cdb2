package io.balsa.kv.maintenance;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.state.StateSpace;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Maintenance service, the storage quota, the disk, and the consistency check. Thread-safe. */
public final class MaintenanceFeature implements Feature {
  private static final Logger LOG = LoggerFactory.getLogger(MaintenanceFeature.class);
  private static final Duration MEASUREMENT_INTERVAL = Duration.ofMillis(250);
  private static final Duration FILE_CHECK_INTERVAL = Duration.ofSeconds(5);

  private final QuotaEnforcer quota;
  private final DiskMonitor disk;
  private final SpaceReclaimer reclaimer;
  private final SnapshotStreams snapshots;
  private final StateSpace space;
  private final RaftRuntime.Lane measuring;

  /**
   * The lane that measures the store for the quota. It never waits for a disk, because without fresh measurements, the estimates
   * for admitted commands would add up to a false NOSPACE alarm.
   */
  private final RaftRuntime.Lane counting;

  private final Duration comparisonPause;
  private final ConsistencyChecker checker;
  private final MaintenanceService service;

  /** The estimated disk space that deleting all keys would need. Used only by {@link #measure}. */
  private long deletionBytes;

  /** Creates the feature, which will run the periodic measurements of {@code quota} and {@code disk}. */
  public MaintenanceFeature(
      MemberContext context,
      QuotaEnforcer quota,
      DiskMonitor disk,
      PeerCalls peers,
      Duration comparisonPause) {
    this.quota = quota;
    this.disk = disk;
    this.space = context.state().space();
    this.counting = context.runtime().lane("kv-quota");
    this.measuring = context.runtime().lane("kv-space");
    this.reclaimer = new SpaceReclaimer(context.runtime(), context.state().space(), disk);
    this.snapshots = new SnapshotStreams(context);
    this.comparisonPause = comparisonPause;
    this.checker = new ConsistencyChecker(context, peers);
    InitialDataCheck.serve(context.runtime(), context.state(), peers);
    this.service = new MaintenanceService(context, quota, reclaimer, snapshots);
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
  }

  @Override
  public void start() {
    checker.start(comparisonPause);
    reclaimer.start();
    measure();
    counting.repeat(MEASUREMENT_INTERVAL, quota::measure);
    measuring.repeat(MEASUREMENT_INTERVAL, this::measure);
    measuring.repeat(FILE_CHECK_INTERVAL, space::checkFiles);
  }

  private void measure() {
    try {
      deletionBytes = space.deletionBytes();
    } catch (StorageException e) {
      LOG.debug("keeping the previous size of the keys", e);
    }
    disk.measure(space.totalBytes(), deletionBytes);
    snapshots.releaseSpace(disk.isUnderPressure());
  }

  /** Completes if the other members confirm this member's state. Otherwise, fails with the reason, and can be repeated. */
  public CompletableFuture<Void> confirmState() {
    return checker.compare();
  }

  @Override
  public CompletableFuture<Void> failure() {
    return checker.outvoted();
  }

  @Override
  public void close() {
    try (service) {
      counting.close();
      measuring.close();
    }
  }
}
