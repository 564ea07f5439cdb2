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

  private record Share(int connections, String host) {}

  /** The hosts by their number of connections, so that a flood from many addresses doesn't cause a scan for each connection. */
  private final NavigableSet<Share> ranking =
      new TreeSet<>(Comparator.comparingInt(Share::connections).thenComparing(Share::host));

  void add(Arrival arrival) {
    ranking.remove(shareOf(arrival.host));
    hosts
        .computeIfAbsent(
            arrival.host, first -> new TreeSet<>(Comparator.comparingLong(Arrival::position)))
        .add(arrival);
    ranking.add(shareOf(arrival.host));
  }

  /** Stops tracking a connection. Idempotent. */
  void remove(Arrival arrival) {
    NavigableSet<Arrival> own = hosts.get(arrival.host);
    if (own == null) {
      return;
    }
    ranking.remove(shareOf(arrival.host));
    own.remove(arrival);
    if (own.isEmpty()) {
      hosts.remove(arrival.host);
    } else {
      ranking.add(shareOf(arrival.host));
    }
  }

  /** Whether a host has far more connections than another one, even if that one gets a further connection. */
  boolean dominates(String host, String other) {
    return count(host) >= DOMINANCE * (count(other) + 1);
  }

  /** Returns the newest connection of the host with the most connections, if that host dominates the newcomer. */
  Optional<Arrival> yieldingTo(String newcomer) {
    if (ranking.isEmpty()) {
      return Optional.empty();
    }
    return Optional.ofNullable(hosts.get(ranking.last().host))
        .map(NavigableSet::last)
        .filter(newest -> dominates(newest.host, newcomer));
  }

  private Share shareOf(String host) {
    return new Share(count(host), host);
  }

  private int count(String host) {
    return hosts.getOrDefault(host, Collections.emptyNavigableSet()).size();
  }
}
