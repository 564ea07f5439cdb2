package io.balsa.raft.server;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A host that keeps any number of groups in one data directory, and serves them to {@link io.balsa.raft.client.RaftClient}s.
 * It reopens its groups at each start, and owns their state machines and directories. {@link RaftAdmin} creates, moves and
 * deletes them. Thread-safe. A running server keeps the JVM alive.
 *
 * @param <R> the type of a command's result
 */
public final class RaftServer<R> implements AutoCloseable {
  private final Replicas<R> replicas;
  private final AdminService admin;

  private RaftServer(Replicas<R> replicas, AdminService admin) {
    this.replicas = replicas;
    this.admin = admin;
  }

  /**
   * Returns a builder, which also needs a transport.
   *
   * @param directory the data directory, which is created if necessary
   * @param machines opens the state machine of a group in its own, existing directory. The server adds the sessions, and closes
   *     the state machine if it is {@link AutoCloseable}
   */
  public static <R> Builder<R> builder(
      NodeId self,
      Path directory,
      BiFunction<GroupId, Path, StateMachine<R>> machines,
      ResultCodec<R> codec) {
    return new Builder<>(self, directory, machines, codec);
  }

  /** Returns the current replicas. Don't close them. Doesn't block. */
  public SortedMap<GroupId, RaftNode<SessionResult<R>>> nodes() {
    SortedMap<GroupId, RaftNode<SessionResult<R>>> nodes = new TreeMap<>();
    replicas.open.forEach((group, replica) -> nodes.put(group, replica.node()));
    return nodes;
  }

  /** Like {@link RaftHost#close}, and then closes the state machines. Blocks; idempotent. */
  @Override
  public void close() {
    admin.lane.close();
    replicas.close();
    admin.timers.close();
  }

  /** Configures one server. Not thread-safe. */
  public static final class Builder<R> {
    final NodeId self;
    final Path directory;
    final BiFunction<GroupId, Path, StateMachine<R>> machines;
    final ResultCodec<R> codec;
    final Map<GroupId, Membership> initialGroups = new TreeMap<>();
    Disk disk = Disk.ofSystem();
    SessionLimits sessionLimits = SessionLimits.DEFAULT;
    Consumer<RaftNode<SessionResult<R>>> onOpen = node -> {};
    private final RaftHost.Builder host;
    private @Nullable Transport transport;
    private long segmentBytes = FileLogStore.SEGMENT_BYTES;
    private Predicate<Optional<X509Certificate>> isAdministrator = certificate -> false;

    private Builder(
        NodeId self,
        Path directory,
        BiFunction<GroupId, Path, StateMachine<R>> machines,
        ResultCodec<R> codec) {
      this.self = self;
      this.directory = directory;
      this.machines = machines;
      this.codec = codec;
      this.host = RaftHost.builder(self);
    }

    /** Sets the transport for peers and clients, which must know the first hosts. The server starts and closes it. */
    public Builder<R> transport(Transport value) {
      transport = value;
      return this;
    }

    Transport transport() {
      if (transport == null) {
        throw new InvalidConfigException("transport is required");
      }
      return transport;
    }

    /**
     * Creates the groups 0 to {@code count - 1} on the first hosts, which must all be running for the first election. Use the
     * same arguments on all hosts: later hosts ignore them, and moved or deleted replicas don't return.
     * Once the groups exist, omit the call: if all first hosts lost their data, they would create the groups a second time.
     */
    public Builder<R> initialGroups(int count, Collection<NodeId> firstHosts) {
      initialGroups.clear();
      for (int group = 0; group < count && firstHosts.contains(self); group++) {
        initialGroups.put(GroupId.of(group), Membership.ofVoters(firstHosts));
      }
      return this;
    }

    /**
     * Lets clients use {@link RaftAdmin}, which can delete all data. By default, no client may.
     *
     * @param isAllowed decides by the client's verified certificate, which is empty without TLS. Must not block
     */
    public Builder<R> allowAdministration(Predicate<Optional<X509Certificate>> isAllowed) {
      isAdministrator = isAllowed;
      return this;
    }

    /** Sets a callback for each replica, just before it starts: to add metrics, listeners or {@link RaftNode#onFailure}. */
    public Builder<R> onOpen(Consumer<RaftNode<SessionResult<R>>> callback) {
      onOpen = callback;
      return this;
    }

    /** Sets timeouts and limits. Default: {@link RaftConfig#DEFAULT}. */
    public Builder<R> config(RaftConfig config) {
      host.config(config);
      return this;
    }

    /** Sets the limits of the clients' sessions in each group. Default: {@link SessionLimits#DEFAULT}. */
    public Builder<R> sessionLimits(SessionLimits limits) {
      sessionLimits = limits;
      return this;
    }

    /** See {@link RaftHost.Builder#runtime}. */
    public Builder<R> runtime(RaftRuntime runtime) {
      host.runtime(runtime);
      return this;
    }

    /** Sets the file system, and the size of the log's segments. Default: {@link Disk#ofSystem} and 64 MiB. */
    public Builder<R> disk(Disk value, long logSegmentBytes) {
      disk = value;
      segmentBytes = logSegmentBytes;
      return this;
    }

    /**
     * Starts the server, and blocks until it has opened its groups. Doesn't wait for other hosts. Closes everything on failure.
     *
     * @throws InvalidConfigException if the directory belongs to another host, or the transport is missing or can't listen
     * @throws io.balsa.raft.model.StorageException if the directory is in use or damaged. A group that can't be opened is only
     *     logged and shown as stopped, unless no other group can be opened either
     */
    public RaftServer<R> start() {
      host.transport(transport());
      ClientService clients;
      LogStore log = null;
      try {
        clients = ClientService.on(transport());
        log = FileLogStore.on(disk, directory.resolve("log"), segmentBytes);
        host.logStore(log)
            .snapshotStore(FileSnapshotStore.on(disk, directory.resolve("snapshots")));
      } catch (RuntimeException e) {
        Optional.ofNullable(log).ifPresent(LogStore::close);
        transport().close();
        throw e;
      }
      // An administrator must not act on an incomplete list of replicas.
      clients.administration(
          (client, request) ->
              CompletableFuture.failedFuture(new NodeStoppedException("starting")));
      Replicas<R> replicas = new Replicas<>(this, host.start(), clients);
      try {
        replicas.start();
      } catch (RuntimeException | LinkageError e) {
        replicas.close();
        throw e;
      }
      var admin =
          new AdminService(
              self, replicas.host.runtime(), replicas::nodes, replicas, isAdministrator);
      clients.administration(admin);
      return new RaftServer<>(replicas, admin);
    }
  }
}
