package io.balsa.kv.simulator.keys;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds, for each unacknowledged revision, a request that may have caused it. Only requests with an unknown outcome are
 * candidates, and each of them can explain only one revision. Computes a maximum bipartite matching with augmenting
 * paths. Single-threaded.
 */
public final class RequestMatching<R> {
  private final Map<Long, List<R>> candidates = new TreeMap<>();
  private final Map<R, Long> assigned = new HashMap<>();

  /** @param possible all requests with an unknown outcome that would cause exactly the events of this revision */
  public void add(long revision, List<R> possible) {
    candidates.put(revision, possible);
  }

  /** Returns the revisions to which a maximum matching assigns no request. */
  public List<Long> unexplained() {
    List<Long> unexplained = new ArrayList<>();
    for (long revision : candidates.keySet()) {
      if (!assign(revision, new HashSet<>())) {
        unexplained.add(revision);
      }
    }
    return unexplained;
  }

  private boolean assign(long revision, Set<R> visited) {
    for (R candidate : candidates.getOrDefault(revision, List.of())) {
      if (visited.add(candidate)) {
        Long holder = assigned.get(candidate);
        if (holder == null || assign(holder, visited)) {
          assigned.put(candidate, revision);
          return true;
        }
      }
    }
    return false;
  }
}
