package io.balsa.raft.server.controller;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Which hosts run, as the leader of the metadata group sees from their acknowledgements. A host that has all entries of an idle
 * log may have died long ago, so a decision may first need a new entry, a <i>probe</i>. Not thread-safe.
 */
final class Liveness {
  /**
   * How long a replica's move waits for a silent target host, in election timeouts. A mere restart should not waste a long
   * transfer.
   */
  private static final int GONE_ELECTIONS = 30;

  /** The interval, in election timeouts, at which a new log entry tests whether the target host of a move still runs. */
  private static final int WATCH_ELECTIONS = 10;

  private final long electionNanos;
  private final Map<String, Peer> peers = new HashMap<>();
  private long term;
  private long now;

  private final class Peer {
    long matchIndex;

    /** The time until which its last acknowledgement shows that the host runs. */
    long confirmedUntil = now;

    /** Since when the host lacks entries, and has acknowledged none. */
    OptionalLong owesSince = OptionalLong.empty();

    Peer(long matchIndex) {
      this.matchIndex = matchIndex;
    }

    void update(long acknowledged, long lastIndex) {
      if (acknowledged > matchIndex) {
        confirmedUntil = now + 2 * electionNanos;
        owesSince = OptionalLong.empty();
      }
      matchIndex = acknowledged;
      if (acknowledged < lastIndex && owesSince.isEmpty()) {
        owesSince = OptionalLong.of(now);
      }
    }

    boolean isSilent() {
      return now - owesSince.orElse(now) >= electionNanos;
    }

    boolean isUnknown() {
      return now - confirmedUntil >= 0 && !isSilent();
    }
  }

  Liveness(long electionNanos) {
    this.electionNanos = electionNanos;
  }

  void update(NodeStatus leader, long nanos) {
    now = nanos;
    peers
        .keySet()
        .removeIf(
            host -> leader.term() != term || !leader.matchIndex().containsKey(NodeId.of(host)));
    term = leader.term();
    leader
        .matchIndex()
        .forEach((host, index) ->
            peers
                .computeIfAbsent(host.value(), any -> new Peer(index))
                .update(index, leader.lastIndex()));
  }

  /** Returns false for a host that has left an entry unanswered for an election timeout. */
  boolean isResponsive(String host) {
    Peer peer = peers.get(host);
    return peer == null || !peer.isSilent();
  }

  /** Returns whether a host has left an entry unanswered for longer than a restart takes. */
  boolean isGone(String host) {
    Peer peer = peers.get(host);
    return peer != null && now - peer.owesSince.orElse(now) >= GONE_ELECTIONS * electionNanos;
  }

  /** Returns whether a host has had no entry to acknowledge for so long that it may have died unnoticed. */
  boolean isUnobserved(String host) {
    Peer peer = peers.get(host);
    return peer != null
        && peer.owesSince.isEmpty()
        && now - peer.confirmedUntil >= WATCH_ELECTIONS * electionNanos;
  }

  /** Returns whether each responsive host has answered recently. */
  boolean isCurrent() {
    return peers.values().stream().noneMatch(Peer::isUnknown);
  }

  boolean needsProbe() {
    return peers.values().stream().anyMatch(peer -> peer.isUnknown() && peer.owesSince.isEmpty());
  }
}
