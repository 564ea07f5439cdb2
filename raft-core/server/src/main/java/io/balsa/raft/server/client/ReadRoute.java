package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends the reads of a group to a near replica, which needn't lead: the one in this process, or else one on a seed, or else
 * any other. Among equals, it keeps to the host that has answered first. It avoids a replica that has no leader, or has
 * recently been slow. Thread-safe.
 */
final class ReadRoute {
  /** The timeout of one attempt. It exceeds a node's default timeouts, so that the node's more precise outcome arrives first. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration SILENCE = Duration.ofMillis(600);
  private static final long AVOID_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long SEARCH_PAUSE_NANOS = Duration.ofMillis(200).toNanos();

  /** After this time, the client returns to a nearer host that has come back. */
  private static final long REFRESH_NANOS = Duration.ofMinutes(1).toNanos();

  private final String group;
  private final Hosts hosts;
  private final Route leader;
  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;
  private final AtomicLong seenIndex = new AtomicLong();
  private final Set<String> asking = ConcurrentHashMap.newKeySet();

  // The following fields are guarded by the monitor of this object.
  private final Map<String, Rank> ranks = new LinkedHashMap<>();
  private final Map<String, Long> avoidedUntil = new HashMap<>();
  private long searchedAt = -REFRESH_NANOS;

  ReadRoute(String group, Hosts hosts, Route leader, RaftRuntime runtime, RaftRuntime.Lane lane) {
    this.group = group;
    this.hosts = hosts;
    this.leader = leader;
    this.runtime = runtime;
    this.lane = lane;
  }

  /** Makes one attempt of a query. The future never fails. */
  CompletableFuture<Outcome<Bytes>> send(Kind kind, Bytes body) {
    // A lease read must go to the leader. Other reads use a near replica.
    Optional<String> host = kind == Kind.LEASE ? Optional.empty() : choose();
    if (host.isEmpty()) {
      return kind == Kind.LEASE || hasAnyAnswer()
          ? leader.send(request(kind, body)).thenApply(this::see)
          : CompletableFuture.completedFuture(Response.rejected(RejectReason.NO_LEADER));
    }
    CompletableFuture<Outcome<Bytes>> attempt = sendTo(host.get(), kind, body, ATTEMPT_TIMEOUT);
    RaftRuntime.Timer timer = lane.repeat(SILENCE, () -> onSilence(host.get(), attempt));
    var _ = attempt.thenRun(timer::cancel);
    return attempt;
  }

  /** Makes one attempt at this host. The future never fails. */
  CompletableFuture<Outcome<Bytes>> sendTo(String host, Kind kind, Bytes body, Duration timeout) {
    return hosts
        .send(host, request(kind, body), timeout)
        .handle((response, failure) -> {
          rate(host, failure == null ? response.rank() : Rank.ABSENT);
          Outcome<Bytes> outcome = failure == null ? response.outcome() : new Outcome.Unknown<>();
          if (outcome instanceof Outcome.Rejected || outcome instanceof Outcome.Unknown) {
            avoid(host);
          }
          return see(outcome);
        });
  }

  private Request request(Kind kind, Bytes body) {
    return new Request(kind, group, body).after(Math.max(seenIndex.get(), leader.seenIndex()));
  }

  private Outcome<Bytes> see(Outcome<Bytes> outcome) {
    if (outcome instanceof Outcome.Committed<Bytes> committed) {
      seenIndex.accumulateAndGet(committed.id().index(), Math::max);
    }
    return outcome;
  }

  /**
   * Handles a slow attempt. Abandons it only if its host is down, cut off or lagging, because retrying a query that is itself
   * slow would occupy all replicas.
   */
  private void onSilence(String host, CompletableFuture<Outcome<Bytes>> attempt) {
    avoid(host);
    ask(host);
    if (choose().filter(this::keepsUp).isPresent() && !keepsUp(host)) {
      attempt.complete(new Outcome.Unknown<>());
    }
  }

  /**
   * Returns the host for the next read: the best one whose replica knows a leader. If all such hosts are avoided for recent
   * problems, they take turns.
   */
  Optional<String> choose() {
    Optional<String> local = hosts.localReplicaOf(group);
    long now = runtime.nanoTime();
    synchronized (this) {
      avoidedUntil.values().removeIf(end -> end <= now);
      if (local.isPresent() && !avoidedUntil.containsKey(local.get())) {
        rate(local.get(), Rank.FOLLOWER);
        return local;
      }
      Optional<String> best =
          ranks.keySet().stream()
              .filter(host -> rankOf(host).compareTo(Rank.LAGGING) >= 0)
              .min(
                  Comparator.comparing((String host) -> !keepsUp(host))
                      .thenComparingLong(host -> avoidedUntil.getOrDefault(host, 0L))
                      .thenComparing(host -> !hosts.isSeed(host)));
      boolean isGood =
          best.filter(this::keepsUp).isPresent() && !avoidedUntil.containsKey(best.get());
      if (now - searchedAt >= (isGood ? REFRESH_NANOS : SEARCH_PAUSE_NANOS)) {
        searchedAt = now;
        lane.execute(this::search);
      }
      return best;
    }
  }

  /**
   * Asks all known hosts for their roles in the group. The order is random, so that clients spread over hosts that are equally
   * near.
   */
  private void search() {
    List<String> known = new ArrayList<>(hosts.known());
    synchronized (this) {
      ranks.keySet().retainAll(known);
    }
    Collections.rotate(known, runtime.random().nextInt());
    known.forEach(this::ask);
  }

  private void ask(String host) {
    if (asking.add(host)) {
      var _ =
          hosts
              .locate(host, group)
              .whenComplete((response, failure) -> {
                rate(host, failure == null ? response.rank() : Rank.ABSENT);
                asking.remove(host);
              });
    }
  }

  private synchronized void rate(String host, Rank rank) {
    ranks.put(host, rank);
  }

  synchronized void avoid(String host) {
    avoidedUntil.put(host, runtime.nanoTime() + AVOID_NANOS);
  }

  private synchronized Rank rankOf(String host) {
    return ranks.getOrDefault(host, Rank.ABSENT);
  }

  private boolean keepsUp(String host) {
    return rankOf(host).compareTo(Rank.FOLLOWER) >= 0;
  }

  private synchronized boolean hasAnyAnswer() {
    return !ranks.isEmpty();
  }

  /** Adds the last problem with each host to an exception, as its cause; see {@link Route#explain}. */
  Throwable explain(Throwable failure) {
    return leader.explain(failure);
  }
}
