package io.balsa.kv.state.mvcc;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.invariant.Invariant;
import java.util.List;

/**
 * The events of one revision in the order of the changes. Immutable and thread-safe.
 *
 * <p>The {@code kv} of a PUT event is complete. The {@code kv} of a DELETE event contains only the key and the mod
 * revision. {@code prev_kv} is the key's version before this revision and is absent if the key didn't exist. The watch
 * hub removes {@code prev_kv} for watchers that didn't request it. All events and watchers share the same copy of a
 * value.
 *
 * @param omittedPrevKvs for each event, the position of the {@code prev_kv} that the apply thread didn't read, or
 *     {@link HistoryPosition#NONE}. May be empty if there is no such position. The watch hub adds a missing value when a
 *     watcher of the key requests it
 */
public record RevisionEvents(
    long revision, List<Event> events, List<HistoryPosition> omittedPrevKvs) {
  /** The heap size of a version's objects and of the header of its row. */
  private static final long VERSION_OVERHEAD_BYTES = 256;

  public RevisionEvents {
    events = List.copyOf(events);
    omittedPrevKvs = List.copyOf(omittedPrevKvs);
    Invariant.check(!events.isEmpty(), "revision %d has no event", revision);
  }

  /** Creates a revision whose events need no further values. */
  public RevisionEvents(long revision, List<Event> events) {
    this(revision, events, List.of());
  }

  /** Returns the estimated heap size of events in bytes, which exceeds their encoded size. */
  public static long sizeOf(List<Event> events) {
    long bytes = 0;
    for (Event event : events) {
      bytes += sizeOf(event);
    }
    return bytes;
  }

  public static long sizeOf(Event event) {
    return sizeOf(event.getKv()) + (event.hasPrevKv() ? sizeOf(event.getPrevKv()) : 0);
  }

  private static long sizeOf(KeyValue version) {
    return VERSION_OVERHEAD_BYTES + version.getKey().size() + version.getValue().size();
  }

  /** Returns the position of the {@code prev_kv} that an event lacks, or {@link HistoryPosition#NONE}. */
  public HistoryPosition omittedPrevKv(int event) {
    return omittedPrevKvs.isEmpty() ? HistoryPosition.NONE : omittedPrevKvs.get(event);
  }
}
