package io.balsa.kv.client;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import java.util.List;
import java.util.Optional;

/**
 * The place in the history up to which a watch has delivered its events. Thread-safe.
 *
 * <p>A fragment can end inside a revision, where no watch can start. A resumed watch then receives this revision again,
 * in the same order from every member, and drops the events that it has already delivered.
 */
final class WatchPosition {
  /** The first revision that isn't known to be delivered completely; 0 while it is unknown. */
  private long revision;

  /** How many events of {@link #revision} have been delivered to the listener. */
  private long delivered;

  /** How many events of {@link #revision} the current stream has received, including repeated ones. */
  private long received;

  WatchPosition(long startRevision) {
    this.revision = startRevision;
  }

  /** Begins a new stream, and returns its start revision. */
  synchronized long restart() {
    received = 0;
    return revision;
  }

  synchronized void onCreated(long currentRevision) {
    if (revision == 0) {
      revision = currentRevision + 1;
    }
  }

  /** Advances past events or a progress notification. Returns the new part; empty for a repeated fragment. */
  synchronized Optional<WatchResponse> advance(WatchResponse response) {
    List<Event> events = response.getEventsList();
    int repeated = 0;
    for (Event event : events) {
      moveTo(event.getKv().getModRevision());
      if (++received <= delivered) {
        repeated++;
      }
    }
    delivered = Math.max(delivered, received);
    if (!response.getFragment()) {
      // While a watch catches up, the header that etcd sends has a newer revision than the events.
      moveTo((received > 0 ? revision : response.getHeader().getRevision()) + 1);
    }
    if (repeated == 0) {
      return Optional.of(response);
    }
    List<Event> fresh = events.subList(repeated, events.size());
    WatchResponse.Builder rest = response.toBuilder().clearEvents().addAllEvents(fresh);
    if (fresh.isEmpty()) {
      if (response.getFragment()) {
        return Optional.empty();
      }
      // Deliver the last fragment even without new events, because the listener waits for it. It
      // then looks like a progress notification, so give it the last completely delivered revision.
      rest.getHeaderBuilder().setRevision(revision - 1);
    }
    return Optional.of(rest.build());
  }

  private void moveTo(long next) {
    if (next > revision) {
      revision = next;
      delivered = 0;
      received = 0;
    }
  }
}
