package io.balsa.kv.state.history;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.rows.HistoryPosition;
import java.util.List;

/**
 * A contiguous part of the history. Immutable and thread-safe.
 *
 * @param events the selected events in log order. An event's revision is the mod revision of its {@code kv}
 * @param next the position at which the next read must start
 */
public record HistoryBatch(List<Event> events, HistoryPosition next) {
  public HistoryBatch {
    events = List.copyOf(events);
  }
}
