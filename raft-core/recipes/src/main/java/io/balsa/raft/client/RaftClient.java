package io.balsa.raft.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.client.wire.ClientWire.Kind;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport.Dialer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that isn't a member. It finds the leader of each group among the hosts, which run a {@link ClientService}, and
 * follows changes of leaders and members. Thread-safe: share one client in a process. Only {@link #close} blocks.
 *
 * <pre>{@code
 * try (RaftClient client = RaftClient.connect(NettyDialer.plaintext(), "a:7000,b:7000,c:7000")) {
 *   long sum = client.group(GroupId.DEFAULT, ResultCodec.LONG).propose(Bytes.ofLong(5)).join();
 * }
 * }</pre>
 */
public final class RaftClient implements AutoCloseable {
  /** An idle client also learns of new hosts, before all that it knows are replaced. */
  private static final Duration DISCOVERY_PAUSE = Duration.ofSeconds(5);

  private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

  final Calls calls;
  final RaftSession.Timer timer;
  private final Dialer dialer;
  private final Duration timeout;
  private final RaftRuntime runtime;
  private final Runnable closeRuntime;
  private final RaftRuntime.Lane lane;
  private final Hosts hosts;
  private final Map<GroupId, RemoteGroup<?>> groups = new ConcurrentHashMap<>();
  private final Queue<RaftSession<?>> sessions = new ConcurrentLinkedQueue<>();
  private final Queue<Runnable> closingTasks = new ConcurrentLinkedQueue<>();

  private RaftClient(Builder settings, RaftRuntime runtime, Runnable closeRuntime) {
    this.runtime = runtime;
    this.closeRuntime = closeRuntime;
    dialer = settings.dialer;
    timeout = settings.timeout;
    lane = runtime.lane("balsa-client");
    calls = new Calls(lane);
    timer = new LaneTimer(runtime, lane);
    hosts = new Hosts(dialer, runtime, settings.seeds);
    lane.execute(this::discover);
  }

  /** Creates a client with the default settings; see {@link #builder}. */
  public static RaftClient connect(Dialer dialer, String seeds) {
    return builder(dialer, seeds).connect();
  }

  /**
   * Returns a builder for a client, which closes the dialer at its end.
   *
   * @param seeds the endpoints of one or more hosts, separated by commas
   * @throws IllegalArgumentException if an endpoint is malformed
   */
  public static Builder builder(Dialer dialer, String seeds) {
    return new Builder(dialer, seeds);
  }

  /** Returns a group. Later calls for the same id return the same object, with the codec of the first call. */
  @SuppressWarnings("unchecked") // A group has one type of results.
  public <R> RemoteGroup<R> group(GroupId id, ResultCodec<R> codec) {
    return (RemoteGroup<R>)
        groups.computeIfAbsent(
            id, key -> new RemoteGroup<>(this, new Route(id, hosts, lane), codec));
  }

  /** Returns the endpoints that answer now. A host occurs twice if its seed differs from the endpoint that its peers use. */
  public CompletableFuture<SortedSet<String>> hosts() {
    return hosts.discover(new TreeMap<>());
  }

  private void discover() {
    for (String host : hosts.known()) {
      var unused = hosts.locate(host, GroupId.HOST);
    }
    lane.schedule(DISCOVERY_PAUSE, this::discover);
  }

  /**
   * Sends one request to the {@linkplain ClientService#administration administration} of a host. The future fails like that
   * of {@link Dialer#request}, or with an {@link IllegalStateException} that has the message of the handler's exception.
   *
   * @throws IllegalArgumentException if the endpoint is malformed
   */
  public CompletableFuture<Bytes> administer(String endpoint, Bytes request, Duration limit) {
    dialer.checkEndpoint(endpoint);
    return hosts
        .send(endpoint, new Request(Kind.ADMINISTER, 0, GroupId.HOST, 0, request), limit)
        .thenApply(
            response -> {
              if (response.outcome() instanceof Outcome.Committed<Bytes> answer) {
                return answer.result();
              }
              throw response.outcome() instanceof Outcome.Refused<Bytes> refused
                  ? new IllegalStateException(refused.reason())
                  : new CompletionException(
                      new IOException("the outcome is " + response.outcome()));
            });
  }

  /** Returns the client's source of time and threads. */
  public RaftRuntime runtime() {
    return runtime;
  }

  /** Returns the default timeout of commands and queries. */
  public Duration timeout() {
    return timeout;
  }

  /** Registers a task that {@link #close} runs first, while the client still works. */
  public void beforeClose(Runnable task) {
    closingTasks.add(task);
  }

  void own(RaftSession<?> session) {
    sessions.add(session);
    var unused = session.ended().whenComplete((done, failure) -> sessions.remove(session));
  }

  /** Fails all pending calls, and waits up to two seconds until the groups have closed the client's sessions. Idempotent. */
  @Override
  public void close() {
    for (Runnable task = closingTasks.poll(); task != null; task = closingTasks.poll()) {
      task.run();
    }
    calls.close();
    var closed = sessions.stream().map(RaftSession::close).toArray(CompletableFuture<?>[]::new);
    try {
      var unused = runtime.await(CompletableFuture.allOf(closed), CLOSE_PATIENCE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    sessions.forEach(RaftSession::abandon);
    lane.shutdown();
    dialer.close();
    closeRuntime.run();
  }

  private record LaneTimer(RaftRuntime runtime, RaftRuntime.Lane lane)
      implements RaftSession.Timer {
    @Override
    public long nanoTime() {
      return runtime.nanoTime();
    }

    @Override
    public void after(long nanos, Runnable task) {
      lane.schedule(Duration.ofNanos(nanos), task);
    }

    @Override
    public long secret() {
      return runtime.secureRandom().nextLong();
    }
  }

  /** Configures a client. Not thread-safe. */
  public static final class Builder {
    private final Dialer dialer;
    private final List<String> seeds;
    private Duration timeout = Duration.ofSeconds(30);
    private @Nullable RaftRuntime runtime;

    private Builder(Dialer dialer, String seeds) {
      this.dialer = dialer;
      this.seeds = Stream.of(seeds.split(",", -1)).map(String::trim).toList();
      this.seeds.forEach(dialer::checkEndpoint);
    }

    /** Sets how long commands and queries are retried. Default 30 s. */
    public Builder timeout(Duration value) {
      timeout = value;
      return this;
    }

    /** Sets the source of time and threads, which the client doesn't close. Default: a runtime of its own. */
    public Builder runtime(RaftRuntime value) {
      runtime = value;
      return this;
    }

    /** Returns the client at once. It connects in the background, so the hosts needn't be running yet. */
    public RaftClient connect() {
      if (runtime != null) {
        return new RaftClient(this, runtime, () -> {});
      }
      ThreadRuntime own = new ThreadRuntime();
      return new RaftClient(this, own, own::close);
    }
  }
}
