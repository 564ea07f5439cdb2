package io.balsa.raft.server.events;

import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** A multimap that finds the filters of a key with one lookup for each length of prefix. Not thread-safe. */
public final class FilterIndex<T> {
  private final Map<Filter, Set<T>> owners = new LinkedHashMap<>();

  /** The number of prefixes of each length. */
  private final NavigableMap<Integer, Integer> lengths = new TreeMap<>();

  public void add(Filter filter, T owner) {
    if (filter.isPrefix() && !owners.containsKey(filter)) {
      lengths.merge(filter.key().size(), 1, Integer::sum);
    }
    owners.computeIfAbsent(filter, first -> new LinkedHashSet<>(2)).add(owner);
  }

  public void remove(Filter filter, T owner) {
    Set<T> same = owners.get(filter);
    if (same != null && same.remove(owner) && same.isEmpty()) {
      owners.remove(filter);
      if (filter.isPrefix()) {
        lengths.computeIfPresent(
            filter.key().size(), (length, count) -> count == 1 ? null : count - 1);
      }
    }
  }

  /** Returns a view of the owners that are registered with this filter. */
  public Set<T> ownersOf(Filter filter) {
    return owners.getOrDefault(filter, Set.of());
  }

  /** Returns a view of all registered filters. */
  public Set<Filter> filters() {
    return owners.keySet();
  }

  public List<Filter> matching(Bytes key) {
    List<Filter> found = new ArrayList<>(2);
    addIfPresent(Filter.key(key), found);
    for (int length : lengths.headMap(key.size(), true).keySet()) {
      addIfPresent(Filter.prefix(key.slice(0, length)), found);
    }
    return found;
  }

  private void addIfPresent(Filter filter, List<Filter> found) {
    if (owners.containsKey(filter)) {
      found.add(filter);
    }
  }
}
