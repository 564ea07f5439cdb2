package io.balsa.kv.embedded;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import java.net.URI;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a cluster, inside the application's process. It is the same member as the program {@code balsa}, with the
 * same flags. Thread-safe.
 *
 * <pre>{@code
 * EmbeddedMember member =
 *     EmbeddedMember.start(
 *         "--name=n1",
 *         "--data-dir=/var/lib/orders/store",
 *         "--listen-client-urls=http://10.0.0.1:2379",
 *         "--listen-peer-urls=http://10.0.0.1:2380",
 *         "--initial-advertise-peer-urls=http://10.0.0.1:2380",
 *         "--initial-cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380");
 * member.awaitReady(Duration.ofMinutes(1));
 * }</pre>
 */
public final class EmbeddedMember implements AutoCloseable {
  static final long MEMORY_BYTES_DEFAULT = 64 << 20;

  private static final List<String> LOG_FLAGS =
      List.of("log-level", "log-format", "log-outputs", "enable-log-rotation");

  private static final Logger log = LoggerFactory.getLogger(EmbeddedMember.class);

  private final KvServer server;
  private final List<URI> endpoints;
  private final StoreClient client;

  private EmbeddedMember(KvServer server, List<URI> endpoints) {
    this.server = server;
    this.endpoints = endpoints;
    this.client = StoreClient.of(server.channel());
  }

  /**
   * Starts a member with the flags of {@code docs/reference/flags.md}. Environment variables are ignored. The member writes its log
   * through SLF4J, so the flags for the log are refused. The flags for a configuration file, discovery and tracing are
   * refused unless the application depends on {@code balsa-kv-cli}.
   *
   * <p>This method doesn't wait for other members. Until {@link #awaitReady} has returned, calls can fail because there
   * is no leader.
   *
   * @throws UsageException if a flag is invalid
   * @throws StartupException if the member can't start; all resources are then closed
   */
  public static EmbeddedMember start(String... flags) {
    return start(List.of(flags), MemberEnvironment.SYSTEM);
  }

  static EmbeddedMember start(List<String> args, MemberEnvironment environment) {
    refuseShadedBesidePlain();
    // Limit the member's memory by default, because the heap belongs to the application.
    Flags flags =
        Flags.parse(args, new TreeMap<>())
            .withDefault("balsa-memory", Long.toString(MEMORY_BYTES_DEFAULT));
    if (!LOG_FLAGS.stream().allMatch(flags::isDefault)) {
      throw new UsageException(
          "an embedded member logs through SLF4J: remove the flags for the log, and configure the"
              + " loggers io.balsa.* of the application");
    }
    ServerConfig config = ServerConfig.of(flags);
    flags.withoutEffect().forEach(log::info);
    flags.warnings().forEach(log::warn);
    config.warnings().forEach(log::warn);
    return new EmbeddedMember(KvServer.start(config, environment), config.urls().advertiseClient());
  }

  /**
   * Blocks until the member can serve clients, which requires a majority of the members.
   *
   * @throws IllegalStateException if the member has stopped or isn't ready in time; it then continues to start
   */
  public void awaitReady(Duration timeout) {
    try {
      server.ready().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "the member isn't ready after %d s, because it can't reach a majority of the members"
              .formatted(timeout.toSeconds()),
          e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the member has stopped: " + e.getMessage(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the member", e);
    }
  }

  /** Returns the client of this member, which needs no network. It works until the member is closed. */
  public StoreClient client() {
    return client;
  }

  /** Returns the URLs for other clients of etcd, such as jetcd or etcdctl. */
  public List<URI> endpoints() {
    return endpoints;
  }

  /** Returns a future that completes after {@link #close}, and fails if an error has stopped the member. */
  public CompletableFuture<Void> stopped() {
    return server.stopped().copy();
  }

  /** Transfers the leadership to another member if necessary, and stops. Idempotent. Blocks for a few seconds at most. */
  @Override
  public void close() {
    server.close();
    client.close();
  }

  /** The shaded and the plain jars both contain the client, with different gRPC types in its signatures. */
  private static void refuseShadedBesidePlain() {
    ClassLoader loader = EmbeddedMember.class.getClassLoader();
    List<URL> clients =
        loader.resources("io/balsa/kv/client/StoreClient.class").distinct().toList();
    long shaded = loader.resources("io/balsa/shaded/raft/RaftNode.class").distinct().count();
    if (shaded > 0 && clients.size() > shaded) {
      throw new StartupException(
          "the class path has the store twice: remove either io.balsa:balsa-kv-shaded or the other balsa-kv* "
              + clients);
    }
  }
}
