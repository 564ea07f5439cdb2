package io.balsa.kv.server.port;

import io.netty.channel.Channel;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** Tracks the connections of each client address, to choose the connection to close at the limit. Not thread-safe. */
final class HostShares {
  /**
   * An address loses connections to another only if it has this many times as many. With equal shares, a flood could close half
   * of a proxy's connections; this ratio leaves the proxy eight ninths of the limit.
   */
  private static final int DOMINANCE = 8;

  /** @param position grows with each accepted connection */
  record Arrival(Channel connection, String host, long position) {}

  private final Map<String, NavigableSet<Arrival>> hosts = new HashMap<>();

  void add(Arrival arrival) {
    hosts
        .computeIfAbsent(
            arrival.host, first -> new TreeSet<>(Comparator.comparingLong(Arrival::position)))
        .add(arrival);
  }

  /** Idempotent. */
  void remove(Arrival arrival) {
    NavigableSet<Arrival> own = hosts.get(arrival.host);
    if (own != null && own.remove(arrival) && own.isEmpty()) {
      hosts.remove(arrival.host);
    }
  }

  /** Whether a host has far more connections than another one, even if that one gets a further connection. */
  boolean dominates(String host, String other) {
    return count(host) >= DOMINANCE * (count(other) + 1);
  }

  /** Returns the newest connection of the host with the most connections, if that host dominates the newcomer. */
  Optional<Arrival> yieldingTo(String newcomer) {
    return hosts.values().stream()
        .max(Comparator.comparingInt(NavigableSet::size))
        .map(NavigableSet::last)
        .filter(newest -> dominates(newest.host, newcomer));
  }

  private int count(String host) {
    return hosts.getOrDefault(host, Collections.emptyNavigableSet()).size();
  }
}
