package io.balsa.raft.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.client.wire.ClientWire.Kind;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport.Dialer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;

/** The hosts that a client knows: its seeds, and the peers that any host has named recently. Thread-safe. */
final class Hosts {
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SILENT_TIMEOUT = Duration.ofMillis(250);

  /** Short, because another cluster may get the address of a former host. */
  private static final long FORGET_NANOS = Duration.ofMinutes(1).toNanos();

  private final Dialer dialer;
  private final RaftRuntime runtime;
  private final List<String> seeds;
  private final Map<String, Long> namedAt = new HashMap<>();
  private final Set<String> silent = ConcurrentHashMap.newKeySet();

  Hosts(Dialer dialer, RaftRuntime runtime, List<String> seeds) {
    this.dialer = dialer;
    this.runtime = runtime;
    this.seeds = seeds;
  }

  static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  synchronized SortedSet<String> known() {
    SortedSet<String> all = new TreeSet<>(seeds);
    all.addAll(namedAt.keySet());
    return all;
  }

  CompletableFuture<Response> send(String host, Request request, Duration timeout) {
    return dialer.request(host, request.encode(), timeout).thenApply(Response::decode);
  }

  /** Asks a host for its part in the group, and learns its peers. */
  CompletableFuture<Response> locate(String host, GroupId group) {
    return locate(host, group, LOCATE_TIMEOUT);
  }

  private CompletableFuture<Response> locate(String host, GroupId group, Duration timeout) {
    long start = runtime.nanoTime();
    return send(host, new Request(Kind.LOCATE, 0, group, 0, Bytes.EMPTY), timeout)
        .whenComplete(
            (response, failure) -> {
              if (failure == null) {
                silent.remove(host);
              } else if (runtime.nanoTime() - start > LOCATE_TIMEOUT.toNanos() / 2) {
                silent.add(host);
              }
            })
        .thenApply(response -> learn(host, response));
  }

  /** Forgets hosts only here, so that a disconnected client keeps all of them. */
  private synchronized Response learn(String host, Response response) {
    if (response.outcome() instanceof Outcome.Committed<Bytes> peers) {
      long now = runtime.nanoTime();
      namedAt.put(host, now);
      peers.result().toUtf8().lines().forEach(peer -> namedAt.put(peer, now));
      namedAt.values().removeIf(time -> now - time > FORGET_NANOS);
      silent.removeIf(old -> !namedAt.containsKey(old) && !seeds.contains(old));
    }
    return response;
  }

  /** Asks all hosts that aren't in {@code asked}, and then those that they name. Returns the hosts that have answered. */
  CompletableFuture<SortedSet<String>> discover(Map<String, CompletableFuture<Response>> asked) {
    SortedSet<String> hosts = known();
    if (asked.keySet().containsAll(hosts)) {
      asked.values().removeIf(CompletableFuture::isCompletedExceptionally);
      return CompletableFuture.completedFuture(new TreeSet<>(asked.keySet()));
    }
    for (String host : hosts) {
      Duration timeout = silent.contains(host) ? SILENT_TIMEOUT : LOCATE_TIMEOUT;
      asked.computeIfAbsent(host, next -> locate(next, GroupId.HOST, timeout));
    }
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .exceptionally(unreachable -> null)
        .thenCompose(done -> discover(asked));
  }
}
