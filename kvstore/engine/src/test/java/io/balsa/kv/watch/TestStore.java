package io.balsa.kv.watch;

import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A store for random tests that keeps its complete history. */
interface TestStore extends AutoCloseable {

  EventSource source();

  /** Writes one revision; {@link #deliver} passes its events to the hub. An empty value is a delete. */
  void write(Map<String, Optional<String>> changes);

  /** Passes the events of all writes since the last call to the hub. */
  void deliver(WatchHub hub);

  /** Applies writes that the hub's member receives as a snapshot. */
  void restore(List<Map<String, Optional<String>>> changes, WatchHub hub);

  void compact(long revision);

  /** The revisions of all compactions. */
  Set<Long> compactions();

  List<RevisionEvents> history();

  @Override
  void close();
}
