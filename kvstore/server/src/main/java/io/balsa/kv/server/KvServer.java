package io.balsa.kv.server;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.grpc.InProcessChannel;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.RaftNode;
import io.grpc.Channel;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running member with its data directory, Raft node, state and client port. Thread-safe. {@link #close} blocks for a
 * few seconds at most, unless the member's StatefulSet is being scaled down.
 */
public final class KvServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KvServer.class);

  private final ServerConfig config;
  private final LocalMember member;
  private final CompletableFuture<InProcessChannel> inProcess = new CompletableFuture<>();
  private final CompletableFuture<Void> ready;
  private boolean closing; // Guarded by this.

  /**
   * Starts a member. Damaged data is repaired first, unless self-repair is disabled.
   *
   * @throws StartupException if the member can't start; all resources are then closed
   */
  public static KvServer start(ServerConfig config) {
    return start(config, MemberEnvironment.SYSTEM);
  }

  /** Like {@link #start(ServerConfig)}, but in the given environment. */
  public static KvServer start(ServerConfig config, MemberEnvironment environment) {
    KvServer server = open(config, environment);
    server.publish();
    return server;
  }

  /** Returns a member that refuses clients until {@link #publish} is called. */
  public static KvServer open(ServerConfig config, MemberEnvironment environment) {
    return new KvServer(config, environment);
  }

  private KvServer(ServerConfig config, MemberEnvironment environment) {
    DataDirectory.requireAccess(config.dataDir());
    this.config = config;
    this.member =
        LocalMember.open(
            config,
            environment,
            resources -> new TcpFrontend(config, resources, inProcess::complete));
    this.ready = member.engine().ready().thenRun(this::logReady);
  }

  /** Publishes this member's name and client URLs, with retries. Afterwards, the member has caught up and is ready. */
  public void publish() {
    member.publish();
  }

  private void logReady() {
    log.info("ready to serve client requests");
    config.consoleUrl().ifPresent(url -> log.info("web console: {}", url));
  }

  /** Completes when this member has caught up with a leader and can serve clients. */
  public CompletableFuture<Void> ready() {
    return ready;
  }

  /**
   * Returns a future that completes when the member has stopped. The future fails if an error stopped the member. It
   * fails with a {@link RemovedException} if the member was removed from its cluster.
   */
  public CompletableFuture<Void> stopped() {
    return member.stopped();
  }

  /**
   * Returns a channel for clients in this JVM, which needs no network. It supports all services of the client port, and
   * is closed with the member. Callbacks run on threads of their own, so they may block.
   *
   * @throws IllegalStateException if the member is closed
   */
  public Channel channel() {
    return inProcess
        .join()
        .open()
        .orElseThrow(() -> new IllegalStateException("the member has stopped"));
  }

  /** Returns the member's node, for tests. */
  public RaftNode<KvResult> node() {
    return member.engine().context().node();
  }

  /** Transfers leadership, stops accepting connections and closes all resources. Idempotent. */
  @Override
  public synchronized void close() {
    if (closing) {
      return;
    }
    closing = true;
    log.info("stopping");
    member.close();
    log.info("stopped");
  }
}
