package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.admin.VolumeObservation;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.kv.proto.peer.DiskReport.Space;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.state.StateSpace;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Watches the free space on a member's volumes, and reacts as the {@link DiskPlan} says. Never raises an alarm. Thread-safe.
 *
 * <ul>
 *   <li>Under <em>pressure</em>, the member shortens its log, and other components free what they can.
 *   <li>When only the reserve is left, the member is <em>short</em> of space, and transfers its leadership.
 *   <li>While no majority has room, all members refuse commands that need space, so that the reserves remain for cleaning up.
 * </ul>
 */
public final class DiskMonitor {

  /** The copies of a value on disk: one in the log, and up to two in the state. */
  private static final int COPIES_MAX = 3;

  /**
   * The minimum time between two leadership transfers. It is long, because a failed transfer blocks proposals for an election
   * timeout.
   */
  private static final Duration TRANSFER_PAUSE = Duration.ofSeconds(30);

  private final NodeLog log;
  private final RaftRuntime runtime;
  private final RaftNode<?> node;
  private final PeerDisks peers;
  private final List<Volume> volumes;
  private final long quotaBytes;

  /** The cost of the commands that were admitted since the latest measurement. */
  private final AtomicLong admittedBytes = new AtomicLong();

  private volatile DiskPlan plan;
  private volatile List<VolumeObservation> observations = List.of();
  private volatile boolean isUnderPressure;
  private volatile long headroomBytes = Long.MAX_VALUE;

  /** The space that commands may use until the next measurement. */
  private volatile long allowedBytes = Long.MAX_VALUE;

  // The following fields are used only by measure().
  private final RecoveringFollowers recovering = new RecoveringFollowers();
  private boolean isShort;
  private long nextTransferNanos;

  /** @param volumes the volume of the state, and that of the log */
  public DiskMonitor(
      RaftRuntime runtime,
      RaftNode<?> node,
      MemberId self,
      PeerCalls peers,
      List<Volume> volumes,
      long quotaBytes) {
    this.log = peers.names().log(DiskMonitor.class);
    this.runtime = runtime;
    this.node = node;
    this.peers = new PeerDisks(self, peers);
    this.volumes = volumes;
    this.quotaBytes = quotaBytes;
    this.nextTransferNanos = runtime.nanoTime();
    this.plan = currentPlan(0);
    log.info("disk plan: {}", plan);
    long stateVolumeBytes = volumes.get(0).totalBytes();
    // Tolerate 10 % less, because a file system is a little smaller than its device.
    if (quotaBytes > 0 && stateVolumeBytes < plan.advisedVolumeBytes() / 10 * 9) {
      log.warn(
          "the volume has {} MiB, but a store that reaches its quota needs {} MiB: enlarge the volume, or reduce --quota-backend-bytes",
          stateVolumeBytes >> 20,
          plan.advisedVolumeBytes() >> 20);
    }
  }

  /** Returns the disk limits for the current size of the smaller volume. A volume can be enlarged while the member runs. */
  private DiskPlan currentPlan(long storedBytes) {
    return new DiskPlan(
        quotaBytes,
        volumes.stream().mapToLong(Volume::totalBytes).min().orElseThrow(),
        storedBytes);
  }

  DiskPlan plan() {
    return plan;
  }

  boolean isUnderPressure() {
    return isUnderPressure;
  }

  /** The free space above the reserve at the latest measurement; negative if the reserve is in use. */
  public long headroomBytes() {
    return headroomBytes;
  }

  /** The volumes at the latest measurement, except those of unknown size. Never blocks. */
  public List<VolumeObservation> observations() {
    return observations;
  }

  /** Whether this member refuses all commands that need space, because no majority has room. */
  public boolean refusesWrites() {
    return allowedBytes == 0;
  }

  /** Returns the error to reject a command with, or empty to admit it. Never blocks. */
  public Optional<KvError> refusal(KvCommandOrBuilder command) {
    long allowed = allowedBytes;
    long cost = allowed == Long.MAX_VALUE ? 0 : costOf(command);
    if (cost == 0 || admittedBytes.addAndGet(cost) <= allowed) {
      return Optional.empty();
    }
    admittedBytes.updateAndGet(admitted -> Math.max(0, admitted - cost));
    return Optional.of(KvError.NO_SPACE);
  }

  private static long costOf(KvCommandOrBuilder command) {
    return COPIES_MAX * SpaceCost.of(command)
        + SpaceCost.ofPuts(command, StateSpace::deletionBytesOf);
  }

  /**
   * Measures the volumes, and reacts. May block. Called periodically, by one thread at a time, after the node has started.
   *
   * @param storedBytes the size of the data, which the reserve follows
   * @param deletionBytes the space that deleting all keys needs. It counts as used, because a committed deletion that doesn't fit would
   *     stop all members, and the compaction that frees space could never follow
   */
  void measure(long storedBytes, long deletionBytes) {
    plan = currentPlan(storedBytes);
    VolumeObservation state = observe(volumes.get(0), deletionBytes);
    VolumeObservation wal = observe(volumes.get(1), 0);
    observations =
        Stream.of(state, wal)
            .filter(volume ->
                volume.getTotalBytes() != Long.MAX_VALUE && volume.getFreeBytes() != Long.MAX_VALUE)
            .toList();
    headroomBytes = Math.min(state.getHeadroomBytes(), wal.getHeadroomBytes());
    long usable = headroomBytes + plan.reserveBytes();
    setPressure(usable < plan.pressureBytes(isUnderPressure), usable);
    setShort(usable <= plan.shortageBytes(isShort), usable);

    NodeStatus status = node.status();
    node.limitLog(plan.logBytes(!keepsLogForFollower(status) && isUnderPressure));
    Space shortage = usable <= plan.reserveBytes() / 2 ? Space.CRITICAL : Space.SHORT;
    peers.update(status.membership(), status.leader(), isShort ? shortage : Space.HAS_ROOM);
    admittedBytes.set(0);
    if (peers.isExhausted(status.membership())) {
      if (allowedBytes > 0) {
        log.warn(
            "refusing writes that need space, because no majority of the members has free disk space; start any stopped members, enlarge the volumes of {}, or delete keys and compact the history",
            peers.shortVoters(status.membership()));
      }
      allowedBytes = 0;
      return;
    }
    if (allowedBytes == 0) {
      log.info("accepting all writes again");
    }
    allowedBytes = burstBytes(status.membership());
    if (isShort && status.isLeader() && runtime.nanoTime() - nextTransferNanos >= 0) {
      transferLeadership(status);
    }
  }

  private VolumeObservation observe(Volume volume, long promisedBytes) {
    long free = volume.usableBytes();
    return VolumeObservation.newBuilder()
        .setPath(volume.directory().toString())
        .setTotalBytes(volume.totalBytes())
        .setFreeBytes(free)
        .setHeadroomBytes(Math.max(0, free - promisedBytes) - plan.reserveBytes())
        .build();
  }

  /**
   * Returns how many bytes may be written until the next measurement. Without a limit, a burst could use up the reserves before
   * any member reports a shortage.
   */
  private long burstBytes(Membership membership) {
    if (peers.needsReserve(membership)) {
      return plan.reserveBytes() / 8;
    }
    // Let writes take a quarter of the reserved space, so that the next measurement detects the
    // shortage and reports it.
    return !isShort || peers.needsOwnRoom(membership)
        ? headroomBytes + plan.reserveBytes() / 4
        : Long.MAX_VALUE;
  }

  /**
   * Returns whether the log must stay long for a follower that recovers from a snapshot, which could otherwise need new snapshots
   * without end. False if this leader is short of space; it then transfers its leadership instead.
   */
  private boolean keepsLogForFollower(NodeStatus status) {
    if (isShort) {
      recovering.clear();
      return false;
    }
    return recovering.update(status.snapshotTransfers(), status.matchIndex(), status.commitIndex());
  }

  private void setPressure(boolean pressure, long usableBytes) {
    if (pressure && !isUnderPressure) {
      log.warn(
          "only {} MiB of disk space are free: shortening the Raft log to {} MiB, and freeing removed history",
          usableBytes >> 20,
          plan.logBytes(true) >> 20);
    }
    isUnderPressure = pressure;
  }

  private void setShort(boolean shortage, long usableBytes) {
    if (shortage && !isShort) {
      log.warn(
          "this member's disk is nearly full: {} MiB are free besides the room for deletions, and the reserve is {} MiB. Free up disk space until more than {} MiB are free, or the member will fall behind",
          usableBytes >> 20,
          plan.reserveBytes() >> 20,
          plan.shortageBytes(true) >> 20);
    } else if (isShort && !shortage) {
      log.info("this member's disk has room again: {} MiB are free", usableBytes >> 20);
    }
    isShort = shortage;
  }

  /**
   * Transfers the leadership to a voter with free space, if there is one. A leader with a full disk would stall writes until it
   * steps down, and couldn't capture snapshots for its followers.
   */
  private void transferLeadership(NodeStatus status) {
    Set<NodeId> withRoom =
        status.membership().voters().stream()
            .filter(voter -> !voter.equals(status.self()) && peers.hasRoom(voter))
            .collect(Collectors.toSet());
    if (!withRoom.isEmpty()) {
      log.info("transferring the leadership to a member whose disk has room");
      nextTransferNanos = runtime.nanoTime() + TRANSFER_PAUSE.toNanos();
      var _ = node.transferLeadership(withRoom);
    }
  }
}
