package io.balsa.kv.state;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.failpoint.Failpoints;

/**
 * Writes one batch of commands to the store, in parts of bounded size (steps), and invalidates the cached ranges that they
 * change. Readers keep the state before the batch until the next state is published. Confined to the apply thread.
 */
record BatchWriter(
    OrderedStore store, UndoLog undoLog, PublishedState before, ApplyHooks hooks, Runnable progress)
    implements BatchOverlay.Steps {

  @Override
  public StoreSnapshot write(StoreWrites step, long revision) {
    undoLog.writeStep(step, before.snapshot());
    Failpoints.at(KvFailpoint.STATE_AFTER_STEP);
    invalidateRanges(step, revision);
    onProgress();
    return store.snapshot();
  }

  @Override
  public void onProgress() {
    progress.run();
  }

  /** Writes the remaining rows of the batch, with which the whole batch takes effect. */
  void commit(StoreWrites lastStep, long revision) {
    Failpoints.at(KvFailpoint.STATE_BEFORE_WRITE);
    long start = hooks.nanoClock().getAsLong();
    undoLog.commit(lastStep);
    hooks.storeWrites().accept(hooks.nanoClock().getAsLong() - start);
    Failpoints.at(KvFailpoint.STATE_AFTER_WRITE);
    invalidateRanges(lastStep, revision);
  }

  private void invalidateRanges(StoreWrites writes, long revision) {
    Span latest = Tables.allLatest();
    before
        .rangeCache()
        .onWritten(
            writes.between(latest.fromKey(), latest.toKey(), Direction.UP),
            before.state().revision(),
            revision);
  }
}
