package io.balsa.raft.driver;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * The granted reads that wait for the apply thread. They are queued here instead of as separate tasks, so that expired reads can
 * be removed while a long command blocks that thread. Otherwise, they would use up the limit of open reads. Thread-safe.
 */
final class QueuedReads {
  private final ApplyQueue applyQueue;
  private final ReadTable.Applied receiver;

  // The following fields are guarded by `this`.
  private final Queue<Batch> batches = new ArrayDeque<>(1);
  private boolean isScheduled;

  private record Batch(long readIndex, List<PendingRead<?>> reads) {
    boolean isFinished() {
      for (int i = reads.size() - 1; i >= 0; i--) { // The last read expires last.
        if (!reads.get(i).isFinished()) {
          return false;
        }
      }
      return true;
    }
  }

  /** @param receiver receives the reads on the apply thread, and must {@linkplain PendingRead#release release} them */
  QueuedReads(ApplyQueue applyQueue, ReadTable.Applied receiver) {
    this.applyQueue = applyQueue;
    this.receiver = receiver;
  }

  /** Queues reads for the apply thread. The caller must have taken a reference to each with {@link PendingRead#tryHold}. */
  void add(long readIndex, List<PendingRead<?>> reads) {
    synchronized (this) {
      batches.add(new Batch(readIndex, reads));
      if (isScheduled) {
        return;
      }
      isScheduled = true;
    }
    applyQueue.execute(this::passOn);
  }

  private void passOn() {
    List<Batch> taken;
    synchronized (this) {
      taken = List.copyOf(batches);
      batches.clear();
      isScheduled = false;
    }
    for (Batch batch : taken) {
      receiver.runWhenApplied(batch.readIndex(), batch.reads());
      applyQueue.nextStep();
    }
  }

  synchronized void releaseExpired() {
    while (!batches.isEmpty() && batches.element().isFinished()) {
      batches.remove().reads().forEach(PendingRead::release);
    }
  }
}
