package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** The events that the live feed has collected for its next responses, and their size. Confined to the hub's lane. */
final class PendingEvents {
  /** The size of a reference in a list that has spare capacity. */
  private static final long REFERENCE_BYTES = 6;

  /** The watchers with pending events. May contain watchers whose events were discarded. */
  private final List<Watcher> recipients = new ArrayList<>();

  private long bytes;

  /** Returns the heap size of all pending events. An event with several watchers counts once. */
  long bytes() {
    return bytes;
  }

  void add(Event event, List<Watcher> watchers) {
    SharedEvent shared = new SharedEvent(event, watchers.size());
    bytes += shared.bytes + REFERENCE_BYTES * watchers.size();
    for (Watcher watcher : watchers) {
      if (watcher.pending.isEmpty()) {
        recipients.add(watcher);
        watcher.pending = new ArrayList<>();
      }
      watcher.pending.add(shared);
      watcher.pendingBytes += shared.bytes;
    }
  }

  void discard(Watcher watcher) {
    for (SharedEvent event : watcher.pending) {
      event.watcherCount--;
      bytes -= REFERENCE_BYTES + (event.watcherCount == 0 ? event.bytes : 0);
    }
    watcher.pending = List.of();
    watcher.pendingBytes = 0;
  }

  /** Returns the watchers that have more than half as many pending bytes as the one with the most. */
  List<Watcher> largest() {
    long most = recipients.stream().mapToLong(watcher -> watcher.pendingBytes).max().orElse(0);
    return recipients.stream().filter(watcher -> watcher.pendingBytes > most / 2).toList();
  }

  /** Removes the events of each watcher, and passes them to an action. */
  void drain(BiConsumer<Watcher, List<Event>> action) {
    for (Watcher watcher : recipients) {
      List<Event> events = new ArrayList<>(watcher.pending.size());
      for (SharedEvent event : watcher.pending) {
        events.add(event.forWatcher(watcher));
      }
      discard(watcher);
      if (!events.isEmpty()) {
        action.accept(watcher, events);
      }
    }
    recipients.clear();
  }
}
