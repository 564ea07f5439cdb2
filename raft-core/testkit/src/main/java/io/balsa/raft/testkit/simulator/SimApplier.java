package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.ApplyRange;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** A node's apply thread, simulated by events. It runs one task at a time and takes snapshots regularly. */
final class SimApplier<S extends StateMachine<?>> {
  private static final int SKIP_ONE_IN = 200;

  private final SimContext world;
  private final SimNode<S> node;
  private final S stateMachine;

  /** Present only if the run searches for the first difference between the states of two replicas. */
  private final Optional<StateComparison> comparison;

  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final ComponentStall stall;
  private boolean busy;
  private int pendingInstalls;

  private EntryId applied = EntryId.ZERO;

  /**
   * The membership at the last applied entry. The log may already contain newer memberships, and may no longer contain
   * the applied membership.
   */
  private MembershipEntry membership = SnapshotMeta.NONE.membership();

  private long snapshotIndex;
  private boolean capturing;
  private long commandsSeen;

  SimApplier(SimContext world, SimNode<S> node, S stateMachine) {
    this.world = world;
    this.node = node;
    this.stateMachine = stateMachine;
    this.comparison = node.isWitness() ? Optional.empty() : world.stateComparison();
    this.stall = new ComponentStall(world, node, this::runNext);
    comparison.ifPresent(states -> states.onStarted(node.id()));
  }

  long appliedIndex() {
    return applied.index();
  }

  S stateMachine() {
    return stateMachine;
  }

  void stall(long nanos) {
    stall.begin(nanos);
  }

  void heal() {
    stall.end();
  }

  void recover() {
    SnapshotMeta base = node.durableLog().base();
    node.disk()
        .latestSnapshot()
        .ifPresent(
            snapshot -> {
              restore(snapshot);
              applied = snapshot.meta().last();
            });
    if (applied.index() < base.index()) {
      throw new PropertyViolation(
          "SnapshotCoversBase",
          node.id()
              + "'s log starts after "
              + base.last()
              + ", but its newest snapshot ends at "
              + applied);
    }
    snapshotIndex = applied.index();
    membership = node.durableLog().membershipAt(applied.index());
  }

  private void restore(SimDisk.StoredSnapshot snapshot) {
    restore(stateMachine, snapshot.meta(), snapshot.state());
    comparison.ifPresent(states -> states.onRestored(node.id(), snapshot.meta(), stateMachine));
    if (world.has(PlantedBug.APPLIES_TWICE) && snapshot.meta().index() > 1) {
      // Apply the snapshot's second-to-last entry again. Its value can overwrite a newer one.
      Entry old = world.invariants().committed().entry(snapshot.meta().index() - 1);
      if (old.kind() == Entry.Kind.COMMAND) {
        stateMachine.apply(old.id(), old.payload());
      }
    }
  }

  /** Replaces the state with a serialized one. */
  static void restore(StateMachine<?> stateMachine, SnapshotMeta meta, byte[] state) {
    try {
      stateMachine.restore(meta, new DataInputStream(new ByteArrayInputStream(state)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // Tasks.

  /**
   * Schedules the entries to be applied. The entries are read immediately, because a snapshot may replace the log
   * before they are applied.
   */
  void apply(ApplyRange range) {
    List<Entry> entries = node.cache().entries(range.fromIndex(), range.throughIndex());
    enqueue(() -> applyNow(entries));
  }

  void install(SnapshotMeta meta) {
    pendingInstalls++;
    enqueue(() -> installNow(meta));
  }

  private void enqueue(Runnable task) {
    tasks.addLast(task);
    runNext();
  }

  private void runNext() {
    if (!busy && !tasks.isEmpty() && !stall.isActive()) {
      busy = true;
      node.after(
          1 + node.disk().duration() % world.swarm().applyNanos,
          () -> {
            tasks.removeFirst().run();
            busy = false;
            runNext();
          });
    }
  }

  private void applyNow(List<Entry> entries) {
    byte[] stateBefore = world.has(PlantedBug.SNAPSHOT_NAMES_LATER_ENTRY) ? capture() : new byte[0];
    world.pass(CrashPoint.APPLY_BEGINS, node);
    comparison.ifPresent(states -> states.onResumed(node.id(), applied, stateMachine));
    for (Entry entry : entries) {
      world.pass(CrashPoint.STATE_MACHINE_THROWS, node);
      world.invariants().onApplied(node, entry);
      applied = entry.id();
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        membership = new MembershipEntry(entry.id(), Membership.decode(entry.payload()));
      }
      Object result = applyEntry(entry);
      comparison.ifPresent(states -> states.onApplied(node.id(), entry, stateMachine));
      node.requests().onApplied(entry, result);
      if (!entry.id().equals(entries.get(entries.size() - 1).id())) {
        world.pass(CrashPoint.PARTLY_APPLIED, node);
      }
    }
    world.pass(CrashPoint.APPLIED_NOT_REPORTED, node);
    node.feed(new Input.Applied(applied.index()));
    world.pass(CrashPoint.APPLIED_REPORTED, node);
    node.requests().serveReads();
    maybeCapture(stateBefore);
  }

  private Object applyEntry(Entry entry) {
    if (entry.kind() == Entry.Kind.COMMAND) {
      commandsSeen++;
      if (world.has(PlantedBug.APPLIER_SKIPS_ENTRY) && commandsSeen % SKIP_ONE_IN == 0) {
        return "";
      }
    }
    Object result = EntryResult.apply(stateMachine, entry, node.id().value());
    if (result instanceof EntryResult.Refused) {
      world.reached(Coverage.COMMAND_REFUSED);
      return world.has(PlantedBug.REFUSAL_REPORTED_AS_RESULT) ? 0L : result;
    }
    return result;
  }

  /**
   * Returns whether a received snapshot is waiting to be installed. As long as a snapshot is waiting, newer snapshots
   * are rejected, because they would replace it.
   */
  boolean hasPendingInstall() {
    return pendingInstalls > 0;
  }

  private void installNow(SnapshotMeta meta) {
    pendingInstalls--;
    SimDisk.StoredSnapshot snapshot =
        node.disk()
            .snapshotAt(meta.index())
            .orElseThrow(
                () ->
                    new PropertyViolation(
                        "SnapshotIsThere", node.id() + " has no snapshot to install: " + meta));
    world.pass(CrashPoint.INSTALL_BEGINS, node);
    world.invariants().onInstalled(node, meta);
    world.reached(Coverage.SNAPSHOT_INSTALLED);
    restore(snapshot);
    applied = meta.last();
    membership = meta.membership();
    snapshotIndex = Math.max(snapshotIndex, meta.index());
    node.requests().onInstalled(meta.index());
    world.pass(CrashPoint.INSTALLED_NOT_REPORTED, node);
    node.feed(new Input.Applied(meta.index()));
    world.pass(CrashPoint.INSTALL_REPORTED, node);
    node.requests().serveReads();
  }

  // Snapshots.

  private byte[] capture() {
    return capture(stateMachine);
  }

  /** Returns the serialized state, for snapshots and comparisons. */
  static byte[] capture(StateMachine<?> stateMachine) {
    return write(stateMachine.capture());
  }

  private static byte[] write(Snapshot snapshot) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Snapshot captured = snapshot) {
      captured.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private void maybeCapture(byte[] stateBefore) {
    boolean due = applied.index() - snapshotIndex >= world.swarm().snapshotEvery;
    if (due && !capturing) {
      captureNow(stateBefore);
    }
  }

  /**
   * Captures the state between two entries. As in the real driver, the snapshot is written later, while further entries
   * are applied.
   */
  private void captureNow(byte[] stateBefore) {
    capturing = true;
    Snapshot captured = stateMachine.capture();
    MembershipEntry snapshotMembership =
        world.has(PlantedBug.SNAPSHOT_WITHOUT_MEMBERSHIP)
            ? new MembershipEntry(EntryId.ZERO, Membership.NONE)
            : membership;
    SnapshotMeta meta = new SnapshotMeta(applied, snapshotMembership);
    snapshotIndex = applied.index();
    if (world.has(PlantedBug.COMPACTS_BEFORE_SNAPSHOT_IS_DURABLE)) {
      reportTaken(meta.index());
    }
    node.after(
        10 * node.disk().duration(),
        () -> {
          byte[] written = write(captured);
          comparison.ifPresent(states -> states.onWritten(node.id(), meta, written));
          byte[] state = world.has(PlantedBug.SNAPSHOT_NAMES_LATER_ENTRY) ? stateBefore : written;
          world.onCaptured(node.id(), meta.index(), state);
          finishSnapshot(new SimDisk.StoredSnapshot(meta, state));
        });
    world.pass(CrashPoint.SNAPSHOT_CAPTURED, node);
  }

  private void finishSnapshot(SimDisk.StoredSnapshot snapshot) {
    node.disk().storeSnapshot(snapshot);
    world.reached(Coverage.SNAPSHOT_TAKEN);
    capturing = false;
    world.pass(CrashPoint.SNAPSHOT_STORED_NOT_REPORTED, node);
    if (!world.has(PlantedBug.COMPACTS_BEFORE_SNAPSHOT_IS_DURABLE)) {
      reportTaken(snapshot.meta().index());
    }
    world.pass(CrashPoint.SNAPSHOT_REPORTED, node);
  }

  private void reportTaken(long index) {
    long through = Math.max(0, index - world.swarm().keepEntries);
    node.feed(new Input.SnapshotTaken(index, through));
  }

  /** Returns a snapshot for a witness. It contains the empty state that the witness already has. */
  SimDisk.StoredSnapshot snapshotForWitness(SimNode<?> witness) {
    return new SimDisk.StoredSnapshot(
        new SnapshotMeta(applied, membership), capture(witness.applier().stateMachine()));
  }

  /**
   * Returns a snapshot to send to a follower: the newest stored snapshot, or a new one if the stored snapshot ends
   * before the given index.
   */
  SimDisk.StoredSnapshot snapshotCovering(long atLeast) {
    SimDisk.StoredSnapshot newest = node.disk().latestSnapshot().orElse(null);
    if (newest != null && newest.meta().index() >= atLeast) {
      return newest;
    }
    return new SimDisk.StoredSnapshot(new SnapshotMeta(applied, membership), capture());
  }
}
