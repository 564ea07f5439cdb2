package io.balsa.kv.state;

import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads whole revisions into memory. */
public final class Revisions {
  private Revisions() {}

  public static List<RevisionEvents> read(
      EventSource source, long from, long through, boolean withPrevKv) {
    Map<Long, List<Event>> read = new TreeMap<>();
    source.forEach(
        from,
        through,
        EventFilter.of(KeyRange.ALL, withPrevKv),
        event ->
            read.computeIfAbsent(event.getKv().getModRevision(), key -> new ArrayList<>())
                .add(event));
    return read.entrySet().stream()
        .map(next -> new RevisionEvents(next.getKey(), next.getValue()))
        .toList();
  }
}
