package io.balsa.raft.server.client;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.LocalServer;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The hosts that a client knows: its seeds, and those that any host has named recently. The client uses only the first cluster
 * that answers. Thread-safe.
 */
public final class Hosts {
  private static final Logger log = LoggerFactory.getLogger(Hosts.class);
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(3);
  private static final long FORGET_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * The limit of the application's bytes in flight to one host. It leaves a quarter of the connection's capacity to the locks,
   * whose renewals can't wait.
   */
  private static final long IN_FLIGHT_BYTES_MAX = Transport.ClientHandler.BYTES_MAX * 3L / 2;

  /** The bytes that each request counts besides its body: its header, and the overhead that the connection charges for it. */
  private static final long OVERHEAD_BYTES = 1280;

  private final Map<String, Long> inFlightBytes = new ConcurrentHashMap<>();
  private final Dialer dialer;
  private final RaftRuntime runtime;
  private final List<String> seeds;
  private final Optional<LocalServer> local;
  private final AtomicLong cluster = new AtomicLong();
  private final Set<String> foreign = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> namedAt = new HashMap<>();

  /**
   * The hosts' endpoints, as the leader of a group has last listed them. Only leaders count, because another host that answers
   * may have been removed long ago.
   */
  private volatile List<String> namedByLeader = List.of();

  /** @param local the server in this process, which is called without the network */
  Hosts(Dialer dialer, RaftRuntime runtime, List<String> seeds, Optional<LocalServer> local) {
    this.dialer = dialer;
    this.runtime = runtime;
    this.seeds = seeds;
    this.local = local;
  }

  /** Returns the id of the client's cluster; 0 until it has met one. */
  public long cluster() {
    return cluster.get();
  }

  /** Returns the endpoints, beginning with that of the local server and the seeds. */
  public synchronized Set<String> known() {
    Set<String> all = new LinkedHashSet<>();
    local.ifPresent(service -> all.add(service.endpoint()));
    all.addAll(seeds);
    all.addAll(new TreeSet<>(namedAt.keySet()));
    return all;
  }

  boolean isSeed(String endpoint) {
    return seeds.contains(endpoint);
  }

  /** Returns whether the last response from this endpoint came from another cluster. */
  public boolean isForeign(String endpoint) {
    return foreign.contains(endpoint);
  }

  /** Returns whether this endpoint is missing from the cluster's hosts, as a leader has last listed them. False until one has. */
  public boolean isOutside(String endpoint) {
    List<String> named = namedByLeader;
    return !named.isEmpty() && !named.contains(endpoint);
  }

  /** Returns the endpoint of the local server, if its replica of the group knows a leader. */
  Optional<String> localReplicaOf(String group) {
    return local
        .filter(service -> service.rank(group).compareTo(Rank.FOLLOWER) >= 0)
        .map(LocalServer::endpoint);
  }

  /** Returns the endpoint of the server in this process, if it belongs to the client's cluster, or neither has one yet. */
  public Optional<String> localHost() {
    return local.filter(service -> service.cluster() == cluster.get()).map(LocalServer::endpoint);
  }

  /** Returns whether this process has a server that belongs to a cluster, and the endpoint is another host's. */
  public boolean isPeerOfLocalServer(String host) {
    return local
        .filter(service -> service.cluster() != NO_CLUSTER && !service.endpoint().equals(host))
        .isPresent();
  }

  /**
   * Sends a request to a host. The future fails like that of {@link Dialer#request}. A host of another cluster counts as
   * unreachable.
   */
  public CompletableFuture<Response> send(String host, Request request, Duration timeout) {
    local.map(LocalServer::cluster).filter(own -> own != NO_CLUSTER).ifPresent(cluster::set);
    long expected = cluster.get();
    CompletableFuture<Response> response =
        local.isPresent() && local.get().endpoint().equals(host)
            ? local.get().execute(request, true)
            : dial(host, request, expected, timeout).thenApply(Response::decode);
    return response.thenApply(received -> checkCluster(host, received, expected != NO_CLUSTER));
  }

  private CompletableFuture<Bytes> dial(
      String host, Request request, long expected, Duration timeout) {
    if (request.group().equals(GroupNames.LOCKS)) {
      return dialer.request(host, request.encode(expected), timeout);
    }
    long size = OVERHEAD_BYTES + request.body().size();
    CompletableFuture<Bytes> response =
        inFlightBytes.merge(host, size, Long::sum) > IN_FLIGHT_BYTES_MAX
            ? CompletableFuture.failedFuture(
                new ConnectException("too many requests are in flight"))
            : dialer.request(host, request.encode(expected), timeout);
    return response.whenComplete((body, failure) ->
        inFlightBytes.computeIfPresent(host, (key, sum) -> sum == size ? null : sum - size));
  }

  /**
   * Returns the response, or throws an exception if it comes from another cluster than the client's.
   *
   * @param wasExpected whether the request named the cluster, so that a foreign host has refused it
   */
  private Response checkCluster(String host, Response response, boolean wasExpected) {
    cluster.compareAndSet(NO_CLUSTER, response.cluster());
    if (!HostIdentity.areForeign(cluster.get(), response.cluster())) {
      foreign.remove(host);
      return response;
    }
    String problem =
        "%s belongs to cluster %s, but this client uses cluster %s"
            .formatted(
                host, HostIdentity.format(response.cluster()), HostIdentity.format(cluster.get()));
    if (foreign.add(host)) {
      log.warn("{}. Correct the seeds, or restart the client if the cluster was replaced", problem);
    }
    throw new CompletionException(
        wasExpected ? new ConnectException(problem) : new IOException(problem));
  }

  /** Asks a host for its role in the group, and for the endpoints of the other hosts. */
  CompletableFuture<Response> locate(String host, String group) {
    return send(host, new Request(Kind.LOCATE, group, Bytes.EMPTY), LOCATE_TIMEOUT)
        .thenApply(response -> learn(host, response));
  }

  private Response learn(String host, Response response) {
    if (response.cluster() != NO_CLUSTER
        && response.outcome() instanceof Outcome.Committed<Bytes> peers) {
      learn(Stream.concat(Stream.of(host), peers.result().toUtf8().lines()).toList());
      if (response.rank() == Rank.LEADER) {
        namedByLeader = peers.result().toUtf8().lines().toList();
      }
    }
    return response;
  }

  /**
   * Adds the endpoints that a host has listed, and drops those that no host has listed for a long time. Endpoints expire only
   * here, so that a disconnected client keeps them all.
   */
  public synchronized void learn(List<String> endpoints) {
    long now = runtime.nanoTime();
    endpoints.forEach(endpoint -> namedAt.put(endpoint, now));
    namedAt.values().removeIf(time -> now - time > FORGET_NANOS);
  }
}
