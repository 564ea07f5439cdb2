package io.balsa.raft.server.client;

import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.LocalServer;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport.Dialer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/** What the groups of a client share: its connections, hosts, pending calls and sessions. Thread-safe. */
public final class ClusterClient {
  /**
   * The interval at which the client refreshes its list of hosts. Even an idle client must learn of new hosts before all known
   * hosts are replaced.
   */
  private static final Duration DISCOVERY_PAUSE = Duration.ofSeconds(5);

  final Calls calls;
  final Completions completions;
  final RaftRuntime.Lane eventLane;
  final Callbacks callbacks;
  final RaftSession.Timer timer;
  private final Hosts hosts;
  private final Dialer dialer;
  private final Duration timeout;
  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;
  private final Map<String, GroupClient> groups = new ConcurrentHashMap<>();
  private final Queue<RaftSession<?>> sessions = new ConcurrentLinkedQueue<>();

  public ClusterClient(
      Dialer dialer,
      List<String> seeds,
      Optional<LocalServer> local,
      Duration timeout,
      RaftRuntime runtime) {
    this.dialer = dialer;
    this.timeout = timeout;
    this.runtime = runtime;
    lane = runtime.lane("balsa-client");
    calls = new Calls(lane);
    completions = new Completions(runtime, lane);
    eventLane = runtime.lane("balsa-client-events");
    callbacks = new Callbacks(runtime, eventLane);
    timer = RaftSession.Timer.on(runtime, lane);
    hosts = new Hosts(dialer, runtime, seeds, local);
    lane.execute(this::discover);
  }

  public GroupClient group(String name) {
    return groups.computeIfAbsent(GroupNames.check(name), this::newGroup);
  }

  private GroupClient newGroup(String name) {
    Route leader = new Route(name, hosts, lane);
    return new GroupClient(this, name, leader, new ReadRoute(name, hosts, leader, runtime, lane));
  }

  public Hosts hosts() {
    return hosts;
  }

  public RaftRuntime runtime() {
    return runtime;
  }

  public Duration timeout() {
    return timeout;
  }

  private void discover() {
    for (String host : hosts.known()) {
      if (hosts.isForeign(host)) {
        dialer.disconnect(host); // Its name may have had a stale address.
      }
      var _ = hosts.locate(host, GroupNames.LOCKS);
    }
    lane.schedule(DISCOVERY_PAUSE, this::discover);
  }

  void own(RaftSession<?> session) {
    sessions.add(session);
    var _ = session.ended().whenComplete((done, failure) -> sessions.remove(session));
  }

  /** Fails all pending calls, and waits at most until the deadline for the end of the sessions. Idempotent. */
  public void close(long deadlineNanos) {
    eventLane.shutdown();
    groups.values().forEach(GroupClient::closeSubscribers);
    callbacks.close();
    calls.close();
    var closed =
        Stream.concat(
                groups.values().stream().map(group -> group.commands().close()),
                sessions.stream().map(RaftSession::close))
            .toArray(CompletableFuture<?>[]::new);
    completions.flush();
    runtime.awaitQuietly(
        CompletableFuture.allOf(closed),
        Duration.ofNanos(Math.max(0, deadlineNanos - runtime.nanoTime())));
    sessions.forEach(RaftSession::abandon);
    completions.flush();
    lane.shutdown();
    dialer.close();
  }
}
