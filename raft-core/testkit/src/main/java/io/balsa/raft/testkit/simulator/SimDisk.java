package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.testkit.disk.SimulatedLog;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A node's disk. Submitted operations are in the cache immediately and become durable later, in order. A crash leaves
 * the durable state and possibly some of the pending operations. In some runs, the disk also stores the log in the file
 * store's format. A crash then loses and tears sectors, and the file store's own recovery determines which operations
 * survive.
 */
final class SimDisk {
  /** A snapshot that is completely durable. */
  record StoredSnapshot(SnapshotMeta meta, byte[] state) {}

  /**
   * A flush of the given number of pending operations, oldest first. Flushes are compared by identity, because two
   * flushes can have the same size.
   */
  private static final class Flush {
    private final int operations;

    Flush(int operations) {
      this.operations = operations;
    }

    int operations() {
      return operations;
    }
  }

  /**
   * The number of snapshots to keep: the newest snapshot, and older snapshots that may still be waiting to be
   * installed.
   */
  private static final int SNAPSHOTS_KEPT = 3;

  private final SimContext world;
  private final SimNode<?> node;
  private final SplittableRandom random;
  private final SnapshotMeta initialBase;

  private LogImage cache;
  private LogImage durableLog;
  private final Deque<DiskOperation> pending = new ArrayDeque<>();
  private final TreeMap<Long, StoredSnapshot> snapshots = new TreeMap<>();

  /**
   * The node's log in the file store's format, or empty if the run doesn't use this format. If present, this log
   * determines which operations survive a crash.
   */
  private Optional<SimulatedLog> bytes;

  /**
   * The flush in progress, or empty if the disk is idle. A crash clears this field, so that the interrupted flush never
   * completes.
   */
  private Optional<Flush> flushing = Optional.empty();

  private long stalledUntil;
  private long slowUntil;
  private int slowFactor;

  SimDisk(SimContext world, SimNode<?> node, SnapshotMeta base, SplittableRandom random) {
    this.world = world;
    this.node = node;
    this.random = random;
    this.initialBase = base;
    this.durableLog = new LogImage(base);
    this.cache = durableLog.copy();
    this.bytes = createByteLog(base);
  }

  /**
   * Creates the log in the file store's format. Returns empty if the log is stored only as objects, because of the
   * run's settings or its planted bug.
   */
  private Optional<SimulatedLog> createByteLog(SnapshotMeta base) {
    boolean usesObjects =
        world.swarm().logBytes == 0
            || world.has(PlantedBug.VOTE_FORGOTTEN)
            || world.has(PlantedBug.SYNCED_TAIL_LOST)
            || world.has(PlantedBug.ENTRIES_WITHOUT_HARD_STATE);
    if (usesObjects) {
      return Optional.empty();
    }
    SimulatedLog log = new SimulatedLog(random.split(), world.swarm().logBytes);
    log.force(log.append(reset(base)));
    return Optional.of(log);
  }

  private static PersistBatch reset(SnapshotMeta base) {
    return new PersistBatch(GroupId.DEFAULT, 1, Optional.empty(), Optional.of(base), List.of());
  }

  LogImage cache() {
    return cache;
  }

  LogImage durableLog() {
    return durableLog;
  }

  boolean isWriting() {
    return !pending.isEmpty();
  }

  void write(PersistBatch batch) {
    world.pass(CrashPoint.WRITE_FINDS_NO_SPACE, node);
    boolean truncates =
        !batch.entries().isEmpty() && batch.entries().get(0).index() <= cache.lastIndex();
    cache.write(batch);
    long endsAt = bytes.map(log -> log.append(batch)).orElse(0L);
    DiskOperation operation =
        new DiskOperation(Optional.of(batch), Optional.empty(), truncates, endsAt);
    pending.addLast(operation);
    maybeFlush();
    world.pass(CrashPoint.WRITE_SUBMITTED, node);
    passCrashPoints(operation, false);
  }

  void compact(SnapshotMeta base) {
    cache.compact(base);
    long endsAt = bytes.map(log -> log.compact(base)).orElse(0L);
    DiskOperation operation = new DiskOperation(Optional.empty(), Optional.of(base), false, endsAt);
    pending.addLast(operation);
    maybeFlush();
    passCrashPoints(operation, false);
  }

  private void passCrashPoints(DiskOperation operation, boolean durable) {
    for (CrashPoint point : operation.points(durable)) {
      world.pass(point, node);
    }
  }

  void stall(long nanos) {
    stalledUntil = Math.max(stalledUntil, world.queue().now() + nanos);
  }

  /** For the given time, multiplies the duration of each flush by the factor. */
  void slowDown(int factor, long nanos) {
    slowFactor = factor;
    slowUntil = world.queue().now() + nanos;
  }

  void heal() {
    stalledUntil = 0;
    slowUntil = 0;
    if (flushing.isPresent()) {
      finishFlush(flushing.get());
    }
  }

  /**
   * Starts a flush of all pending operations, unless a flush is already in progress. Later operations wait for the next
   * flush.
   */
  private void maybeFlush() {
    if (flushing.isPresent() || pending.isEmpty()) {
      return;
    }
    Flush flush = new Flush(pending.size());
    flushing = Optional.of(flush);
    long nanos = duration();
    if (world.queue().now() < slowUntil) {
      stall(nanos * slowFactor);
    }
    world.queue().after(nanos, () -> maybeFinish(flush));
  }

  private void maybeFinish(Flush flush) {
    boolean isCurrent = flushing.isPresent() && flushing.get() == flush;
    if (isCurrent && world.queue().now() < stalledUntil) {
      world.queue().after(stalledUntil - world.queue().now(), () -> maybeFinish(flush));
    } else if (isCurrent) {
      finishFlush(flush);
    }
  }

  private void finishFlush(Flush flush) {
    world.pass(CrashPoint.FLUSH_FAILS, node);
    force(flush.operations());
    world.pass(CrashPoint.FLUSH_DONE, node);
    for (int i = 0; i < flush.operations(); i++) {
      if (i > 0) {
        world.pass(CrashPoint.FLUSH_PARTLY_REPORTED, node);
      }
      DiskOperation operation = pending.removeFirst();
      perform(operation);
      passCrashPoints(operation, true);
      operation.batch().ifPresent(node::onDurable);
    }
    flushing = Optional.empty();
    maybeFlush();
  }

  private void force(int operations) {
    if (bytes.isPresent() && operations > 0 && !world.has(PlantedBug.FLUSH_LIES)) {
      Iterator<DiskOperation> flushed = pending.iterator();
      for (int i = 1; i < operations; i++) {
        flushed.next();
      }
      bytes.get().force(flushed.next().endsAt());
    }
  }

  /** Makes all submitted operations durable. */
  void writeAll() {
    force(pending.size());
    while (!pending.isEmpty()) {
      perform(pending.removeFirst());
    }
  }

  private void perform(DiskOperation operation) {
    operation
        .batch()
        .ifPresent(
            batch -> {
              durableLog.write(batch);
              world.onDurable(node.id(), batch);
            });
    operation.base().ifPresent(durableLog::compact);
  }

  long duration() {
    long mean = world.swarm().writeNanos;
    return mean / 4 + random.nextLong(mean);
  }

  /**
   * Simulates a crash, which discards all operations that aren't durable. The oldest pending operations may have become
   * durable without having been reported.
   */
  void crash() {
    flushing = Optional.empty();
    Optional<SimulatedLog.Recovered> recovered =
        bytes.map(log -> log.crash(world.swarm().keepsUnsynced));
    int kept = recovered.map(this::countKept).orElseGet(this::randomKept);
    if (kept > 0) {
      world.reached(Coverage.CRASH_KEEPS_UNSYNCED);
    }
    for (int i = 0; i < kept; i++) {
      perform(pending.removeFirst());
    }
    if (!pending.isEmpty()) {
      world.reached(Coverage.CRASH_LOSES_TAIL);
    }
    recovered.ifPresent(this::checkRecovered);
    plantBugs();
    pending.clear();
    cache = durableLog.copy();
  }

  private int randomKept() {
    return world.swarm().keepsUnsynced ? random.nextInt(pending.size() + 1) : 0;
  }

  private int countKept(SimulatedLog.Recovered recovered) {
    if (recovered.torn()) {
      world.reached(Coverage.CRASH_TEARS_WRITE);
    }
    return (int) pending.stream().filter(write -> write.endsAt() <= recovered.through()).count();
  }

  /** Checks that the recovered bytes match the durable log, which now includes the operations that survived. */
  private void checkRecovered(SimulatedLog.Recovered recovered) {
    boolean matches =
        recovered.hardState().equals(durableLog.hardState())
            && recovered.base().equals(durableLog.base())
            && recovered.entries().equals(durableLog.entries());
    if (!matches) {
      throw new PropertyViolation(
          "BytesMatchLog",
          node.id()
              + " recovers "
              + recovered
              + ", but its durable log is "
              + durableLog.hardState()
              + " "
              + durableLog.base().last()
              + ".."
              + durableLog.last());
    }
  }

  private void plantBugs() {
    if (world.has(PlantedBug.VOTE_FORGOTTEN)) {
      durableLog.writeHardState(new HardState(durableLog.hardState().term(), Optional.empty()));
    }
    boolean losesTail =
        world.has(PlantedBug.SYNCED_TAIL_LOST)
            && durableLog.lastIndex() > durableLog.base().index();
    if (losesTail) {
      durableLog.truncateFrom(durableLog.lastIndex());
    }
    if (world.has(PlantedBug.ENTRIES_WITHOUT_HARD_STATE) && !pending.isEmpty()) {
      pending
          .peekFirst()
          .batch()
          .filter(batch -> !batch.entries().isEmpty() && batch.resetTo().isEmpty())
          .ifPresent(batch -> durableLog.replaceFrom(batch.entries()));
    }
  }

  /** Replaces the disk with a blank one that contains only the node's initial membership. */
  void replace() {
    pending.clear();
    snapshots.clear();
    durableLog = new LogImage(initialBase);
    cache = durableLog.copy();
    bytes = createByteLog(initialBase);
  }

  /** Stores a durable snapshot and keeps only the newest {@link #SNAPSHOTS_KEPT} snapshots. */
  void storeSnapshot(StoredSnapshot snapshot) {
    snapshots.put(snapshot.meta().index(), snapshot);
    while (snapshots.size() > SNAPSHOTS_KEPT) {
      snapshots.pollFirstEntry();
    }
  }

  /** Returns the index of the newest snapshot, or 0 if there is none. */
  long snapshotIndex() {
    return snapshots.isEmpty() ? 0 : snapshots.lastKey();
  }

  Optional<StoredSnapshot> latestSnapshot() {
    return snapshots.isEmpty() ? Optional.empty() : Optional.of(snapshots.lastEntry().getValue());
  }

  Optional<StoredSnapshot> snapshotAt(long index) {
    return Optional.ofNullable(snapshots.get(index));
  }

  /**
   * Recovers the log in the same way as a real log store. If the node crashed between storing a received snapshot and
   * resetting the log, the recovery resets the log to that snapshot. An empty log next to a snapshot is invalid,
   * because it can't be distinguished from a lost log.
   */
  List<String> recover() {
    List<String> notes = new ArrayList<>();
    Optional<StoredSnapshot> snapshot = latestSnapshot();
    if (snapshot.isPresent() && durableLog.restored(1).isEmpty()) {
      throw new PropertyViolation(
          "LogBesideSnapshot",
          node.id() + " has a snapshot but an empty log, as if the log had been lost");
    }
    if (snapshot.isPresent()) {
      SnapshotMeta meta = snapshot.get().meta();
      if (meta.index() > durableLog.base().index() && !durableLog.holds(meta.last())) {
        notes.add("log " + durableLog.last() + " is replaced by snapshot " + meta.last());
        world.reached(Coverage.RECOVERY_FROM_SNAPSHOT_ONLY);
        durableLog.resetTo(meta);
        bytes.ifPresent(log -> log.force(log.append(reset(meta))));
      }
    }
    cache = durableLog.copy();
    return notes;
  }
}
