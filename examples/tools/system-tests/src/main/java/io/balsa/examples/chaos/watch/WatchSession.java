package io.balsa.examples.chaos.watch;

import io.balsa.examples.chaos.model.KvEvent;
import java.util.ArrayList;
import java.util.List;

/** One watch on one member, from creation to end. Thread-safe. */
public final class WatchSession {
  private final String member;
  private final WatchRange range;
  private final long startRevision;

  /** All responses so far, in order. Guarded by this. */
  private final List<RecordedWatchResponse> responses = new ArrayList<>();

  /** The first revision that hasn't been received completely. Guarded by this. */
  private long next;

  public WatchSession(String member, WatchRange range, long startRevision) {
    this.member = member;
    this.range = range;
    this.startRevision = startRevision;
    this.next = startRevision;
  }

  public String member() {
    return member;
  }

  public WatchRange range() {
    return range;
  }

  /** Returns the requested start revision. */
  public long startRevision() {
    return startRevision;
  }

  /**
   * Returns the first revision that the session hasn't received completely. After a cancellation because of a compaction,
   * returns the compact revision.
   */
  public synchronized long next() {
    return next;
  }

  public synchronized void add(RecordedWatchResponse response) {
    responses.add(response);
    List<KvEvent> events = response.events();
    if (!events.isEmpty()) {
      next = Math.max(next, events.get(events.size() - 1).revision() + 1);
    } else if (response.isBookmark()) {
      next = Math.max(next, response.revision() + 1);
    }
    next = Math.max(next, response.compactRevision());
  }

  public synchronized List<RecordedWatchResponse> responses() {
    return List.copyOf(responses);
  }

  @Override
  public String toString() {
    return "watch of " + range + " from " + startRevision + " on " + member;
  }
}
