package io.balsa.examples.chaos.watch;

import io.balsa.examples.chaos.model.KvEvent;
import java.util.List;

/**
 * A response of a watch. Immutable.
 *
 * @param nanos the time of arrival on the run's clock
 * @param compactRevision the compact revision if the watch was cancelled because of a compaction, otherwise 0
 */
public record RecordedWatchResponse(
    long nanos,
    long revision,
    boolean created,
    boolean cancelled,
    long compactRevision,
    List<KvEvent> events) {
  public RecordedWatchResponse {
    events = List.copyOf(events);
  }

  /** Returns whether this is a progress notification. */
  public boolean isBookmark() {
    return !created && !cancelled && events.isEmpty();
  }
}
