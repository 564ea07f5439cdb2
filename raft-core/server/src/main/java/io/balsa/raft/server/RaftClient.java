package io.balsa.raft.server;

import io.balsa.raft.model.Internal;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.locks.LockClient;
import io.balsa.raft.server.settings.Seeds;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.spi.Transport.Network;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses a cluster from a process that stores nothing. It remembers the id of the first cluster that answers, and never uses
 * another. Thread-safe: share one client
 * in a process.
 *
 * <pre>{@code
 * try (RaftClient client = RaftClient.connect("a:7000,b:7000,c:7000")) {
 *   Bytes sum = client.group("counter").propose(Bytes.ofLong(5)).join();
 * }
 * }</pre>
 */
public final class RaftClient implements RaftService {
  private static final Logger log = LoggerFactory.getLogger(RaftClient.class);
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

  private final ClusterClient cluster;
  private final Runnable closeRuntime;
  private final Map<String, RaftGroup> groups = new ConcurrentHashMap<>();

  private final Deque<Runnable> closingTasks = new ConcurrentLinkedDeque<>();
  private final CompletableFuture<Void> closing = new CompletableFuture<>();
  private final Map<Class<?>, Object> shared = new ConcurrentHashMap<>();
  private final LockClient holds;
  private final ReplicatedLocks locks;

  RaftClient(ClusterClient cluster, Runnable closeRuntime) {
    this.cluster = cluster;
    this.closeRuntime = closeRuntime;
    holds = new LockClient(cluster);
    locks = new ReplicatedLocks(holds);
  }

  /** Creates a client with the default settings; see {@link #builder}. */
  public static RaftClient connect(String seeds) {
    return builder(seeds).connect();
  }

  /**
   * Returns a builder for a client.
   *
   * @param seeds the endpoints of one or more hosts, separated by commas. The seeds of a server, with their names, also work
   */
  public static Builder builder(String seeds) {
    return new Builder(seeds);
  }

  @Override
  public RaftGroup group(String name) {
    return groups.computeIfAbsent(name, key -> new RaftGroup(this, name, cluster.group(name)));
  }

  @Override
  public ReplicatedLocks locks() {
    return locks;
  }

  @Override
  public RaftAdmin admin() {
    return new RaftAdmin(cluster);
  }

  /** Returns the client's source of time and threads. */
  public RaftRuntime runtime() {
    return cluster.runtime();
  }

  /**
   * Throws an {@link IllegalStateException} if this thread runs a continuation of a command's or query's future, where waiting
   * for another call would deadlock. Blocking methods call it first.
   */
  public static void requireMayBlock() {
    Calls.requireMayBlock();
  }

  /** Returns the default timeout of commands and queries. */
  public Duration timeout() {
    return cluster.timeout();
  }

  /** Returns a future that completes when {@link #close} begins, before the tasks of {@link #beforeClose} run. */
  public CompletableFuture<Void> closing() {
    return closing.copy();
  }

  /** Registers a task that {@link #close} runs first, while the client still works. The latest task runs first. */
  public void beforeClose(Runnable task) {
    closingTasks.push(task);
  }

  /** Returns this client's singleton of a class from another module. The factory creates it at the first call. */
  @Internal
  public <T> T shared(Class<T> type, Function<RaftClient, T> factory) {
    return type.cast(shared.computeIfAbsent(type, first -> factory.apply(this)));
  }

  /** Fails all pending calls, and waits up to two seconds until the groups have released the client's locks and sessions. Idempotent. */
  @Override
  public void close() {
    closing.complete(null);
    for (Runnable task = closingTasks.poll(); task != null; task = closingTasks.poll()) {
      try {
        task.run();
      } catch (RuntimeException e) {
        log.error("a task of beforeClose has failed", e);
      }
    }
    long deadline = runtime().nanoTime() + CLOSE_PATIENCE.toNanos();
    runtime().awaitQuietly(holds.close(), CLOSE_PATIENCE);
    holds.abandon();
    cluster.close(deadline);
    closeRuntime.run();
  }

  /** Configures a client. Not thread-safe. */
  public static final class Builder {
    private final List<String> seeds;
    private @Nullable Network network;
    private Duration timeout = TIMEOUT;
    private @Nullable RaftRuntime runtime;

    private Builder(String seeds) {
      this.seeds = Seeds.parse(seeds).endpoints();
    }

    /** Sets how the hosts are reached, for example with TLS. Default: {@link Network#byDefault}, which works only on loopback. */
    public Builder network(Network value) {
      network = value;
      return this;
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

    /**
     * Returns the client at once. It connects in the background, so the hosts needn't be running yet.
     *
     * @throws IllegalArgumentException if an endpoint is malformed
     * @throws io.balsa.raft.model.InvalidConfigException if an endpoint is outside loopback, and no {@link #network} is chosen
     */
    public RaftClient connect() {
      Dialer dialer = (network == null ? Network.byDefault() : network).dialer();
      try {
        seeds.forEach(dialer::checkEndpoint);
      } catch (RuntimeException e) {
        dialer.close();
        throw e;
      }
      if (runtime != null) {
        return new RaftClient(
            new ClusterClient(dialer, seeds, Optional.empty(), timeout, runtime), () -> {});
      }
      ThreadRuntime own = new ThreadRuntime();
      return new RaftClient(
          new ClusterClient(dialer, seeds, Optional.empty(), timeout, own), own::close);
    }
  }
}
