package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;

/**
 * The timestamps of entries decrease along a log only to correct a wrong clock. A compacted log keeps the timestamp of its last
 * compacted entry.
 */
public final class TimeGrows implements Property {
  private final CommittedLog committed;

  TimeGrows(CommittedLog committed) {
    this.committed = committed;
  }

  @Override
  public void onDurable(NodeView node, PersistBatch batch) {
    LogImage log = node.durableLog();
    SnapshotMeta base = log.base();
    if (committed.holds(base.last()) && committed.timeAt(base.index()) != base.timeMillis()) {
      throw PropertyViolation.of(
          this, "the base of %s's log has a wrong time: %s", node.id(), base);
    }
    for (Entry entry : batch.entries()) {
      long before = log.entry(entry.index() - 1).map(Entry::timeMillis).orElse(base.timeMillis());
      if (entry.timeMillis() < before && before - entry.timeMillis() <= Entry.SKEW_MILLIS) {
        throw PropertyViolation.of(
            this, "%s stores %s after the time %d", node.id(), entry, before);
      }
    }
  }
}
