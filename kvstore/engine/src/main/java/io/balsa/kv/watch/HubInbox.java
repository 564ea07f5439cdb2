package io.balsa.kv.watch;

import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The watch hub's queue of applied revisions and stream requests. Thread-safe; never blocks.
 *
 * <p>If the queued revisions exceed the size limit, all of them are dropped and only the newest revision number is
 * kept. The hub then reads the dropped events from the history. The number of requests is limited, because each stream
 * has at most one request, one readiness event and one end event in the queue.
 */
final class HubInbox {
  /**
   * The drained content of the inbox.
   *
   * @param revisions the applied revisions in ascending order; may have gaps
   * @param appliedRevision the newest applied revision, even if {@code revisions} doesn't contain it
   */
  record Work(List<Runnable> requests, List<RevisionEvents> revisions, long appliedRevision) {}

  private final long liveBytesMax;
  private final Runnable consumer;
  private List<Runnable> requests = new ArrayList<>();
  private List<RevisionEvents> revisions = new ArrayList<>();
  private long liveBytes;
  private long appliedRevision;
  private final AtomicBoolean isTakeScheduled = new AtomicBoolean();
  private boolean closed;

  /** Whether applied revisions are queued. Disabled without synced watchers, so that writes don't wake up the hub. */
  private volatile boolean liveEnabled;

  /** @param consumer schedules a call of {@link #take}. Called once between two such calls, if there is work */
  HubInbox(long liveBytesMax, Runnable consumer) {
    this.consumer = consumer;
    this.liveBytesMax = liveBytesMax;
  }

  /** Enqueues a request. Returns false if the inbox is closed. */
  boolean request(Runnable request) {
    synchronized (this) {
      if (closed) {
        return false;
      }
      requests.add(request);
    }
    wake();
    return true;
  }

  /** Closes the inbox, which then rejects further requests. Returns the unprocessed requests. */
  synchronized List<Runnable> close() {
    closed = true;
    liveEnabled = false;
    return requests;
  }

  void applied(List<RevisionEvents> batch, long revision) {
    if (!liveEnabled) {
      return;
    }
    long bytes = sizeOf(batch);
    synchronized (this) {
      appliedRevision = Math.max(appliedRevision, revision);
      if (liveBytes + bytes > liveBytesMax) {
        revisions = new ArrayList<>();
        liveBytes = 0;
      } else {
        revisions.addAll(batch);
        liveBytes += bytes;
      }
    }
    wake();
  }

  /**
   * Enables or disables the live feed. The hub must read the current revision after enabling the feed. The apply thread
   * publishes each revision before it checks whether the feed is enabled. The inbox therefore receives every revision
   * that is newer than the one that the hub has read.
   */
  void setLiveEnabled(boolean enabled) {
    liveEnabled = enabled;
  }

  /** Drains the inbox. */
  synchronized Work take() {
    isTakeScheduled.set(false);
    Work work = new Work(requests, revisions, appliedRevision);
    requests = new ArrayList<>();
    revisions = new ArrayList<>();
    liveBytes = 0;
    return work;
  }

  /** Ensures that another call of {@link #take} follows. */
  void wake() {
    if (!isTakeScheduled.getAndSet(true)) {
      consumer.run();
    }
  }

  private static long sizeOf(List<RevisionEvents> batch) {
    long bytes = 0;
    for (RevisionEvents revision : batch) {
      bytes += RevisionEvents.sizeOf(revision.events());
    }
    return bytes;
  }
}
