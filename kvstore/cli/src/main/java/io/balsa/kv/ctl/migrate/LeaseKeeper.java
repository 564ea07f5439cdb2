package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Maps;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Attends the {@link LeaseHold} of a promoted cluster: renews the leases that the source still confirms, and ends the hold when
 * there are none, or the source has stopped. If this process ends or can't see the source, no held lease expires. Not thread-safe.
 */
final class LeaseKeeper {
  static final String ADVICE =
      "If the source is stopped for good, run 'balsactl standby promote --force' with the new cluster's --endpoints";

  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final int RENEWALS_PER_TTL = 3;

  /** How long the source must be stopped, unless all TTLs are shorter. Holders may keep their leases through a restart. */
  private static final long STOP_SECONDS = 30;

  private final long sourceId;
  private final List<String> sources;

  /** The leases that the source may still confirm, each with the {@link System#nanoTime} of its next renewal. */
  private final Map<Long, Long> dueNanos = new TreeMap<>();

  /** The source's URLs at which no member has run since {@link #stoppedNanos}. */
  private final Set<String> stopped = new HashSet<>();

  private long stoppedNanos;

  /** The longest TTL of the leases; empty before the first round. */
  private OptionalLong longestSeconds = OptionalLong.empty();

  /** How the keeper reaches both clusters. */
  record Connections(
      Function<String, SourceCluster> source,
      Function<String, StandbyCluster> promoted,
      List<String> promotedUrls) {}

  /** @param urls the URLs of the source that the operator has named. Its other members could confirm leases too */
  LeaseKeeper(SourceCluster source, List<String> urls, Set<Long> leases) {
    sourceId = source.clusterId();
    sources = Stream.concat(urls.stream(), source.clientUrls().stream()).distinct().toList();
    leases.forEach(id -> dueNanos.put(id, System.nanoTime()));
  }

  /**
   * Returns when the hold has ended.
   *
   * @param afterRound may examine the source while it runs
   */
  void run(Connections connect, Consumer<SourceCluster> afterRound, Consumer<String> out)
      throws InterruptedException {
    out.accept(
        ("The source still confirms %d leases to their holders, so this command keeps them alive on the new cluster."
                + " Move the clients, and stop the source. If this command is interrupted, repeat it")
            .formatted(dueNanos.size()));
    Set<String> reported = new HashSet<>();
    for (int attempt = 0; ; attempt++) {
      String from = sources.get(attempt % sources.size());
      int other = attempt / sources.size(); // Try all pairs of members.
      String to = connect.promotedUrls().get(other % connect.promotedUrls().size());
      try (SourceCluster source = connect.source().apply(from);
          StandbyCluster promoted = connect.promoted().apply(to)) {
        if (attend(source, from, promoted, afterRound)) {
          promoted.release(dueNanos.keySet());
          out.accept("Finished: the source confirms no lease any more");
          return;
        }
      } catch (StatusRuntimeException e) {
        String line =
            "No copied lease expires while %s or %s fails (%s). %s"
                .formatted(from, to, CallFailure.reason(e.getStatus()), ADVICE);
        if (reported.add(line)) {
          out.accept(line);
        }
      }
      Pause.of(PAUSE);
    }
  }

  /** Runs rounds while this member of the source runs. Returns whether the hold may end. */
  private boolean attend(
      SourceCluster source, String url, StandbyCluster promoted, Consumer<SourceCluster> afterRound)
      throws InterruptedException {
    while (isRunning(source, url)) {
      if (!runRound(source, promoted)) {
        return true;
      }
      afterRound.accept(source);
      Pause.of(PAUSE);
    }
    return stopped.containsAll(sources) && System.nanoTime() - stoppedNanos >= stopMinNanos();
  }

  private long stopMinNanos() {
    return TimeUnit.SECONDS.toNanos(Math.min(STOP_SECONDS, longestSeconds.orElse(STOP_SECONDS)));
  }

  /** Returns false if the port is closed or serves another cluster. Silence proves nothing, and is thrown. */
  private boolean isRunning(SourceCluster source, String url) {
    try {
      if (source.clusterId() == sourceId) {
        stopped.clear();
        return true;
      }
    } catch (StatusRuntimeException e) {
      if (!CallFailure.isRefused(e.getStatus())) {
        stopped.clear();
        throw e;
      }
    }
    if (stopped.add(url)) {
      stoppedNanos = System.nanoTime();
    }
    return false;
  }

  /** Renews the due leases that are alive on the source, and then the hold. Returns whether the hold is still needed. */
  private boolean runRound(SourceCluster source, StandbyCluster promoted) {
    long start = System.nanoTime();
    List<Long> due = List.copyOf(Maps.filterValues(dueNanos, nanos -> nanos - start <= 0).keySet());
    Map<Long, LeaseTimeToLiveResponse> alive = source.timesToLive(due);
    alive.values().removeIf(lease -> lease.getTTL() < 0); // A lease with 0 can still be renewed.
    alive.keySet().retainAll(promoted.renew(alive.keySet()));
    if (longestSeconds.isEmpty()) {
      longestSeconds =
          alive.values().stream().mapToLong(LeaseTimeToLiveResponse::getGrantedTTL).max();
    }
    due.forEach(dueNanos::remove);
    alive.forEach((id, lease) ->
        dueNanos.put(
            id, start + TimeUnit.SECONDS.toNanos(lease.getGrantedTTL()) / RENEWALS_PER_TTL));
    return !dueNanos.isEmpty() && !promoted.renew(List.of(LeaseHold.ID)).isEmpty();
  }
}
