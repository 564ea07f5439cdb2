package io.balsa.raft.recipes;

import io.balsa.raft.model.Bytes;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The waiting long polls of one state machine, by their query. Each is a task that repeats its query. Thread-safe. */
final class LongPolls {
  private final Map<Bytes, Set<Runnable>> polls = new LinkedHashMap<>();

  synchronized void add(Bytes query, Runnable poll) {
    polls.computeIfAbsent(query, key -> new LinkedHashSet<>()).add(poll);
  }

  synchronized void remove(Bytes query, Runnable poll) {
    polls.computeIfPresent(query, (key, same) -> same.remove(poll) && same.isEmpty() ? null : same);
  }

  synchronized List<Runnable> all() {
    return of(polls.keySet());
  }

  synchronized List<Runnable> of(Collection<Bytes> queries) {
    return queries.stream().flatMap(query -> polls.getOrDefault(query, Set.of()).stream()).toList();
  }
}
