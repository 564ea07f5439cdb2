package io.balsa.kv.state.history;

import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event.EventType;
import io.balsa.raft.model.Bytes;

/** Selects the events that a read of the history returns. Called on the reading thread. */
@FunctionalInterface
public interface EventFilter {
  /** All events, without {@code prev_kv}. */
  EventFilter ALL = of(KeyRange.ALL, false);

  /** How much of an event is needed. */
  enum Selection {
    NONE,
    EVENT,
    /** The event with its {@code prev_kv}, which costs one more read of the store. */
    EVENT_WITH_PREV_KV;

    public static Selection event(boolean withPrevKv) {
      return withPrevKv ? EVENT_WITH_PREV_KV : EVENT;
    }
  }

  Selection select(Bytes key, EventType type);

  /** Selects the events of a key range. */
  static EventFilter of(KeyRange range, boolean withPrevKv) {
    return (key, type) -> range.contains(key) ? Selection.event(withPrevKv) : Selection.NONE;
  }
}
