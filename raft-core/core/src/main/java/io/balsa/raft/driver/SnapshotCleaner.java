package io.balsa.raft.driver;

import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.DurableStateMachine;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes the received data that one group no longer needs: a partial snapshot whose transfer hasn't resumed, and the
 * stored snapshot of a durable state machine. Created while the group opens, and then used only on the event loop.
 */
final class SnapshotCleaner {
  private static final long NEVER = Long.MAX_VALUE;

  private final GroupContext<?> context;
  private final GroupApplier<?> applier;
  private long partialExpiresAt = NEVER;

  /** The last index of the stored snapshot; 0 if there is none, or if it is the only copy of the state. */
  private long storedIndex;

  private long flushRequestedFor;
  private volatile long flushedIndex;

  SnapshotCleaner(GroupContext<?> context, GroupApplier<?> applier) {
    this.context = context;
    this.applier = applier;
    context.snapshots().latest().ifPresent(this::onStored);
    if (context.snapshots().hasPartial()) {
      onInterrupted(context.host().now());
    }
  }

  void onStored(SnapshotMeta meta) {
    partialExpiresAt = NEVER;
    if (context.stateMachine() instanceof DurableStateMachine) {
      storedIndex = Math.max(storedIndex, meta.index());
    }
  }

  void onInterrupted(long nowNanos) {
    partialExpiresAt = nowNanos + RetainedCaptures.RETENTION.toNanos();
  }

  long nextDeadline() {
    return partialExpiresAt;
  }

  /**
   * Deletes an expired partial snapshot, and the stored snapshot once it is redundant. Recovery needs the stored snapshot until
   * both the state and the log durably contain its last entry ({@link GroupRecovery}).
   */
  void run(boolean isLogResetDurable, long nowNanos) {
    if (nowNanos >= partialExpiresAt) {
      partialExpiresAt = NEVER;
      if (!tryDelete(context.snapshots()::deletePartial)) {
        onInterrupted(nowNanos);
      }
    }
    if (storedIndex > flushRequestedFor && applier.appliedIndex() >= storedIndex) {
      flushRequestedFor = storedIndex;
      CompletableFuture<Long> flushed = new CompletableFuture<>();
      var _ = flushed.thenAccept(this::onFlushed);
      applier.takeSnapshot(flushed);
    }
    boolean isRedundant = storedIndex > 0 && flushedIndex >= storedIndex && isLogResetDurable;
    if (isRedundant && tryDelete(context.snapshots()::delete)) {
      storedIndex = 0;
    }
  }

  private void onFlushed(long index) {
    flushedIndex = index;
    context.inbox().accept(new Input.TimePassed());
  }

  /** Starts the deletion in the background, or returns false while a snapshot is being written, received or restored. */
  private boolean tryDelete(Runnable deletion) {
    boolean isReserved = context.snapshots().tryReserve();
    if (isReserved) {
      context.executors().snapshot(() -> delete(deletion));
    }
    return isReserved;
  }

  private void delete(Runnable deletion) {
    SnapshotDownload.cleanUp(context, deletion);
    context.snapshots().release();
    context.inbox().accept(new Input.TimePassed()); // The other deletion may be due.
  }
}
