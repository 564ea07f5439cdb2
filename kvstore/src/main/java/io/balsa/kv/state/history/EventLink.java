package io.balsa.kv.state.history;

import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;

/**
 * The part of an event that determines which rows a compaction removes.
 *
 * @param prev the version that the event superseded; {@link HistoryPosition#NONE} if the key didn't exist
 * @param isIndexed see {@link EventRow#isIndexed}
 */
record EventLink(
    HistoryPosition position, HistoryPosition prev, boolean isDelete, boolean isIndexed) {

  static EventLink of(HistoryPosition position, EventRow event) {
    return new EventLink(position, event.prev(), event.isDelete(), event.isIndexed());
  }

  /** Returns whether a compaction removes any row because of this event. False for the creation of a key. */
  boolean causesRemoval() {
    return !prev.isNone() || isDelete || isIndexed;
  }
}
