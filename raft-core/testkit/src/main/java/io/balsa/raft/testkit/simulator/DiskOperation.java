package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An operation submitted to a disk: either a batch or a compaction.
 *
 * @param truncates whether the batch replaces existing entries
 * @param endsAt the end position of the operation in the {@link io.balsa.raft.testkit.disk.SimulatedLog}, or 0 if the run
 *     doesn't use such a log
 */
record DiskOperation(
    Optional<PersistBatch> batch, Optional<SnapshotMeta> base, boolean truncates, long endsAt) {

  /** Returns the crash points after the operation's submission, or after its flush if {@code durable} is true. */
  List<CrashPoint> points(boolean durable) {
    List<CrashPoint> points = new ArrayList<>();
    if (batch.isEmpty()) {
      points.add(durable ? CrashPoint.COMPACTION_DURABLE : CrashPoint.COMPACTION_SUBMITTED);
      return points;
    }
    if (batch.get().hardState().isPresent()) {
      points.add(durable ? CrashPoint.HARD_STATE_DURABLE : CrashPoint.HARD_STATE_SUBMITTED);
    }
    if (batch.get().resetTo().isPresent()) {
      points.add(durable ? CrashPoint.RESET_DURABLE : CrashPoint.RESET_SUBMITTED);
    }
    if (truncates) {
      points.add(durable ? CrashPoint.TRUNCATION_DURABLE : CrashPoint.TRUNCATION_SUBMITTED);
    }
    if (hasMembership(batch.get().entries())) {
      points.add(durable ? CrashPoint.MEMBERSHIP_DURABLE : CrashPoint.MEMBERSHIP_SUBMITTED);
    }
    return points;
  }

  private static boolean hasMembership(List<Entry> entries) {
    for (Entry entry : entries) { // no stream, because this method is called twice for each write
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        return true;
      }
    }
    return false;
  }
}
