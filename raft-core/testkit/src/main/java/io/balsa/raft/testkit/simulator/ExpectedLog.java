package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.NodeView;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What a node's log must contain, according to the writes that its core has requested and its store has confirmed. */
final class ExpectedLog {
  private final Simulation<?> simulation;
  private final NodeView node;
  private LogImage submitted = new LogImage(SnapshotMeta.NONE);
  private LogImage durable = new LogImage(SnapshotMeta.NONE);
  private int unwrittenBatches;

  /** The id of the last batch of each completed write that the core doesn't know of yet. */
  private final Set<Long> unreportedWrites = new HashSet<>();

  /** The batches of a write that has begun but hasn't succeeded. Any prefix of them may survive a crash. */
  private List<PersistBatch> unconfirmed = List.of();

  ExpectedLog(Simulation<?> simulation, NodeView node) {
    this.simulation = simulation;
    this.node = node;
  }

  /** Returns the log as the core sees it. After a crash, it includes all batches that may have survived. */
  LogImage submitted() {
    return submitted;
  }

  LogImage durable() {
    return durable;
  }

  boolean isWriting() {
    return unwrittenBatches > 0;
  }

  /** Returns whether a restart would find no more than the {@link #durable} log. */
  boolean isCertain() {
    return unconfirmed.isEmpty();
  }

  /** Returns the size of the entries that the store can't return yet. */
  long unwrittenBytes() {
    long bytes = 0;
    for (long index = submitted.lastIndex(); index > submitted.base().index(); index--) {
      Entry entry = submitted.entry(index).orElseThrow();
      if (durable.holdsCommitted(entry.id())) {
        break;
      }
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  void onCoreRestored() {
    unreportedWrites.clear();
    submitted = durable.copy();
    unwrittenBatches = 0;
  }

  void onSubmitted(PersistBatch batch) {
    submitted.write(batch);
    unwrittenBatches++;
  }

  void onWriting(List<PersistBatch> batches) {
    unconfirmed = batches;
  }

  void onWritten() {
    unreportedWrites.add(unconfirmed.get(unconfirmed.size() - 1).persistId());
    confirm(unconfirmed.size());
  }

  /**
   * Checks that the core is told the last batch of each completed write. Otherwise, it would wait for the remaining batches until
   * it happens to write again.
   */
  void onReported(long persistId) {
    if (!unreportedWrites.remove(persistId)) {
      throw new PropertyViolation(
          "WritesReported",
          "%s reports batch %d as durable, but its writes end with %s"
              .formatted(node.id(), persistId, unreportedWrites));
    }
  }

  private void confirm(int batches) {
    for (PersistBatch batch : unconfirmed.subList(0, batches)) {
      durable.write(batch);
      simulation.invariants().onDurable(node, batch);
    }
    unwrittenBatches -= batches;
    unconfirmed = List.of();
  }

  void onCrashed() {
    submitted = durable.copy();
    unconfirmed.forEach(submitted::write);
    unwrittenBatches = 0;
    simulation.invariants().onCrashed(node);
  }

  void onWiped() {
    durable = new LogImage(SnapshotMeta.NONE);
    submitted = durable.copy();
    unconfirmed = List.of();
  }

  /** Checks that the store has recovered all confirmed batches, and nothing else but whole unconfirmed ones. */
  void onRecovered(RestoredState restored, List<Entry> entries) {
    LogImage recovered = new LogImage(restored.base());
    recovered.writeHardState(restored.hardState());
    if (!entries.isEmpty()) {
      recovered.replaceFrom(entries);
    }
    boolean isConsistent = recovered.restored(restored.incarnation()).equals(restored);
    LogImage expected = durable.copy();
    int survivors = 0;
    while (!isConsistent || !matches(recovered, expected)) {
      if (survivors == unconfirmed.size()) {
        throw new PropertyViolation(
            "BytesMatchLog",
            "%s recovers %s, but its durable log is %s"
                .formatted(node.id(), restored, durable.restored(restored.incarnation())));
      }
      expected.write(unconfirmed.get(survivors++));
    }
    if (!isCertain()) {
      simulation.reached(survivors > 0 ? Coverage.CRASH_KEEPS_UNSYNCED : Coverage.CRASH_LOSES_TAIL);
    }
    confirm(survivors);
    durable = recovered;
  }

  /** Returns whether the recovered log equals the expected one. It may begin earlier, because a crash may undo compactions. */
  private static boolean matches(LogImage recovered, LogImage expected) {
    SnapshotMeta base = expected.base();
    return recovered.hardState().equals(expected.hardState())
        && recovered.holds(base.last())
        && recovered.membershipAt(base.index()).equals(base.membership())
        && recovered.entries(base.index() + 1, recovered.lastIndex()).equals(expected.entries());
  }
}
