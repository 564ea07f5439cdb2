package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.mvcc.RevisionEvents;
import org.jspecify.annotations.Nullable;

/** A watch event with and without the previous value. Each form is created once and shared by all watchers. */
final class SharedEvent {
  private final Event full;
  private @Nullable Event withoutPrevKv;

  final long bytes;

  /** The number of watchers for which the event is pending. */
  int watcherCount;

  SharedEvent(Event full, int watcherCount) {
    this.full = full;
    this.withoutPrevKv = full.hasPrevKv() ? null : full;
    this.bytes = RevisionEvents.sizeOf(full);
    this.watcherCount = watcherCount;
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
