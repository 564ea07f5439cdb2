package io.balsa.kv.state;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The most recent state hashes, one per {@link StateLimits#hashInterval}. If the states of two members diverge, all hashes that
 * these members compute after the divergence differ. Written by the apply thread, read by any thread.
 */
final class StateHashTrail {
  private static final int HASHES_MAX = 64;

  /** An immutable map, which the apply thread replaces when it adds hashes. */
  private volatile NavigableMap<Long, Long> hashes = Collections.emptyNavigableMap();

  void add(SortedMap<Long, Long> more) {
    if (more.isEmpty()) {
      return;
    }
    TreeMap<Long, Long> next = new TreeMap<>(hashes);
    next.putAll(more);
    while (next.size() > HASHES_MAX) {
      next.pollFirstEntry();
    }
    hashes = Collections.unmodifiableNavigableMap(next);
  }

  /** The most recent hashes by log index. Each hash covers all commands before its index. */
  NavigableMap<Long, Long> hashes() {
    return hashes;
  }
}
