package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A watch event with and without the previous value. Each form is created once and shared by all watchers. */
final class SharedEvent {
  private final Event full;
  private @Nullable Event withoutPrevKv;

  SharedEvent(Event full) {
    this.full = full;
    this.withoutPrevKv = full.hasPrevKv() ? null : full;
  }

  /** Returns the events that pass the watcher's filters, with or without previous values as the watcher requested. */
  static List<Event> select(Watcher watcher, List<SharedEvent> events) {
    List<Event> selected = new ArrayList<>(events.size());
    for (SharedEvent event : events) {
      if (watcher.accepts(event.full)) {
        selected.add(event.forWatcher(watcher));
      }
    }
    return selected;
  }

  Event forWatcher(Watcher watcher) {
    if (watcher.prevKv) {
      return full;
    }
    if (withoutPrevKv == null) {
      withoutPrevKv = full.toBuilder().clearPrevKv().build();
    }
    return withoutPrevKv;
  }
}
