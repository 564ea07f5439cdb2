package io.balsa.raft.server;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.spi.Transport.Network;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A host of a cluster. It keeps replicas of any number of groups in one directory, serves them to clients, and is a client
 * itself. A metadata group records the hosts and groups; the hosts follow it, and refill lost disks by themselves. Thread-safe. A
 * running server keeps the JVM alive.
 *
 * <pre>{@code
 * RaftServer server =
 *     RaftServer.builder("n1", Path.of("data"), "n1=a:7000,n2=b:7000,n3=c:7000")
 *         .group("counter", directory -> new Counter())
 *         .start();
 * }</pre>
 *
 * <p>New hosts wait for {@link RaftAdmin#bootstrap} or {@link RaftAdmin#addHost}, so no configuration can create a cluster twice.
 */
public final class RaftServer implements RaftService {
  private static final Duration ARCHIVE_PATIENCE = Duration.ofSeconds(5);

  private final ServerContext context;
  private final RaftRuntime.Lane lane;
  private final RaftRuntime.Lane timers;
  private final Archives archives;
  private final Replicas replicas;
  private final HostAgent agent;
  private final ClientService service;
  private final RaftClient client;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final Runnable closeRuntime;

  /** After the start, only {@link #lane} uses it. */
  private BiConsumer<String, RaftNode<?>> onOpen;

  /** A state machine that knows which {@linkplain RaftGroup#awaitChange long polls} its changes concern. */
  public interface SelectiveWakeUp {
    /** Returns the queries whose results may have changed since the last call. Called on the apply thread, also after a restore. */
    Collection<Bytes> takeChangedQueries();
  }

  private RaftServer(Builder settings, RaftHost host, Dialer dialer, Runnable closeRuntime) {
    this.closeRuntime = closeRuntime;
    onOpen = settings.onOpen;
    context = new ServerContext(settings, host, new MetadataMachine());
    lane = host.runtime().lane("balsa-agent");
    timers = host.runtime().lane("balsa-server-timer");
    archives = new Archives(context);
    replicas = new Replicas(context, archives, lane, timers, new ReplicaListener());
    agent = new HostAgent(context, replicas, new Controller(context, archives), lane);
    service =
        new ClientService(context, new AdminService(context, replicas, archives, lane, timers));
    client =
        new RaftClient(
            dialer,
            List.copyOf(settings.seeds.values()),
            Optional.of(service),
            settings.timeout,
            host.runtime(),
            () -> {});
  }

  /**
   * Returns a builder for a server.
   *
   * @param name the name of this host, which never changes
   * @param directory the data directory, which is created if necessary
   * @param seeds the names and endpoints of this host and of others, such as {@code n1=a:7000,n2=b:7000,n3=c:7000}. For a new
   *     cluster, list exactly its first hosts. To join with an empty directory, a host needs another one that is running
   * @throws InvalidConfigException if the seeds are malformed, or lack this host
   */
  public static Builder builder(String name, Path directory, String seeds) {
    return new Builder(NodeId.of(name), directory, Seeds.parseNamed(seeds));
  }

  private void start() {
    context.metadata().onChange(agent::wake);
    replicas.openStored();
    CompletableFuture<Void> opened =
        context.host().cluster().thenAcceptAsync(replicas::openMetadata, lane);
    if (identity().cluster() != 0) {
      try {
        context.runtime().join(opened);
      } catch (CompletionException e) {
        throw e.getCause() instanceof RaftException failure ? failure : e;
      }
    }
    var unused = opened.exceptionally(this::fail);
    // Only now: an administrator must not act on an incomplete list of replicas.
    context.settings().transport().serveClients(service);
    timers.repeat(context.electionTimeouts(1).dividedBy(2), agent::wake);
  }

  private @Nullable Void fail(Throwable failure) {
    if (!isClosing.get()) {
      stopped.completeExceptionally(Hosts.unwrap(failure));
    }
    return null;
  }

  @Override
  public RaftGroup group(String name) {
    return client.group(name);
  }

  @Override
  public ReplicatedLocks locks() {
    return client.locks();
  }

  /** Returns the administration, which needs no permission on this host. */
  @Override
  public RaftAdmin admin() {
    return client.admin();
  }

  /**
   * Like {@link Builder#onOpen}, for code that needs the running server: calls back with this host's present replica of a group,
   * and with each later one. The callback runs on a thread of the server, and must not block.
   */
  public void onOpen(String group, Consumer<RaftNode<?>> callback) {
    lane.execute(
        () -> {
          onOpen =
              onOpen.andThen(
                  (name, node) -> {
                    if (name.equals(group)) {
                      callback.accept(node);
                    }
                  });
          service.node(group).ifPresent(callback);
        });
  }

  /** Returns the ids of this host's directory and cluster. */
  public HostIdentity identity() {
    return context.host().identity();
  }

  /**
   * Returns why this host isn't ready, or empty once it has joined, and its replicas have caught up, vote and have a leader.
   * For a readiness probe. Doesn't block.
   */
  public Optional<String> whyNotReady() {
    if (stopped.isDone()) {
      return Optional.of("the server has stopped");
    }
    Builder settings = context.settings();
    // Only the leader's list counts: a rolling update that adds this host must go on, and one that
    // removes it must wait for its voters.
    if (!settings.wantedHosts.isEmpty() && client.hosts.isOutside(settings.endpoint())) {
      return Optional.empty(); // It only acts as a client.
    }
    return replicas.whyNotReady(context.metadata().state());
  }

  /** Returns the archivers of this host's replicas by group, to monitor them; see {@link Builder#archive}. */
  public SortedMap<String, Archiver> archivers() {
    return archives.archivers();
  }

  /**
   * Returns a future that completes when the server is closed, and fails if a disk or the metadata group has failed. Most
   * applications then end their process. A failed state machine stops only its replica; see {@link Builder#onOpen}.
   */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Closes the client within this server, transfers its leaderships, and closes the state machines. Blocks; idempotent. In a callback of a replica, it throws an {@link IllegalStateException}; repeat it on another thread. */
  @Override
  public void close() {
    if (isClosing.getAndSet(true)) {
      return;
    }
    try {
      client.close();
      archives.reads.close();
      flushArchives();
      lane.shutdown();
      context.host().close();
      lane.close();
      replicas.closeAll();
    } catch (RuntimeException | Error e) {
      isClosing.set(false); // Each step can be repeated.
      throw e;
    }
    timers.close();
    stopped.complete(null);
    closeRuntime.run();
  }

  /** If the whole cluster stops, no later leader uploads the last commands. */
  private void flushArchives() {
    var flushes =
        archives.archivers().values().stream()
            .map(Archiver::flush)
            .toArray(CompletableFuture<?>[]::new);
    context.runtime().awaitQuietly(CompletableFuture.allOf(flushes), ARCHIVE_PATIENCE);
  }

  private final class ReplicaListener implements Replicas.Listener {
    @Override
    public void onOpen(
        String name,
        RaftNode<SessionResult<Bytes>> node,
        StateMachine<Bytes> machine,
        LongPolls polls) {
      Predicate<Bytes> isReserved = command -> false;
      if (machine instanceof LockMachine locks) {
        LockExpiry.start(node, locks);
        isReserved = LockMachine::isExpiry;
      } else if (machine instanceof JobLeaseMachine jobs) {
        JobLeaseAging.start(node, jobs);
        isReserved = JobLeaseMachine::isAging;
      }
      onOpen.accept(name, node);
      service.add(name, node, polls, isReserved);
    }

    @Override
    public void onStatusChange() {
      agent.wake();
    }

    @Override
    public void onFailure(NodeStoppedException failure) {
      var unused = fail(failure);
    }
  }

  /** Configures one server. Not thread-safe; don't change it after {@link #start}. */
  public static final class Builder {
    final NodeId self;
    final Path directory;
    final SortedMap<NodeId, String> seeds;
    final SortedMap<String, Function<Path, StateMachine<Bytes>>> machines = new TreeMap<>();
    SortedMap<NodeId, String> wantedHosts = new TreeMap<>();
    int replicas = 3;
    boolean isWitness;
    RaftConfig config = RaftConfig.DEFAULT;
    Duration timeout = RaftClient.TIMEOUT;
    Duration sessionTtl = SessionLimits.DEFAULT.ttl();
    Duration retention = Duration.ofDays(1);
    Disk disk = Disk.ofSystem();
    Optional<Function<String, Archive>> archives = Optional.empty();
    ArchiverConfig archiverConfig = ArchiverConfig.DEFAULT;
    Predicate<Optional<X509Certificate>> isAdministrator = certificate -> false;
    BiConsumer<String, RaftNode<?>> onOpen = (name, node) -> {};
    private @Nullable BiFunction<String, Path, StateMachine<Bytes>> otherMachines;
    private int otherMachinesVersion;
    private Function<Path, LogStore> logStores =
        path -> FileLogStore.on(disk, path, FileLogStore.SEGMENT_BYTES);
    private @Nullable Network network;
    private @Nullable RaftRuntime runtime;
    private @Nullable Transport transport;

    private Builder(NodeId self, Path directory, SortedMap<NodeId, String> seeds) {
      if (!seeds.containsKey(self)) {
        throw new InvalidConfigException(
            "the seeds must contain this host's own endpoint, as " + self + "=HOST:PORT");
      }
      this.self = self;
      this.directory = directory;
      this.seeds = seeds;
      machines.put(ReplicatedLocks.GROUP, path -> new LockMachine(LockMachine.BYTES_MAX));
    }

    /**
     * Declares a group, which the cluster creates once all data hosts declare it, unless it exists or was deleted.
     *
     * @param machine opens a new state machine for each start of a replica, in a directory of its own. The server adds the
     *     sessions, and closes the state machine if it is {@link AutoCloseable}
     * @throws IllegalArgumentException if the name is invalid or already declared. Names that begin with {@code balsa.} are reserved
     */
    public Builder group(String name, Function<Path, StateMachine<Bytes>> machine) {
      if (isReserved(name) || machines.putIfAbsent(Metadata.checkName(name), machine) != null) {
        throw new IllegalArgumentException("the name " + name + " is reserved or already declared");
      }
      return this;
    }

    /** Like {@link #groups(BiFunction, int)}, for state machines of version 0. */
    public Builder groups(BiFunction<String, Path, StateMachine<Bytes>> factory) {
      return groups(factory, 0);
    }

    /**
     * Sets the state machines of the groups that {@link RaftAdmin#createGroup} creates at run time, by their names.
     *
     * @param version the {@link StateMachine#version} of all of them; a replica with another one fails to open. The cluster must know
     *     it while there is no such group, so that one that is created during an upgrade lets the hosts go back
     */
    public Builder groups(BiFunction<String, Path, StateMachine<Bytes>> factory, int version) {
      if (version < 0) {
        throw new IllegalArgumentException("the version must be at least 0, but is " + version);
      }
      otherMachines = factory;
      otherMachinesVersion = version;
      return this;
    }

    /** Returns the version of the factory, unless this host runs no state machines from one. */
    OptionalInt factoryVersion() {
      return otherMachines == null || isWitness
          ? OptionalInt.empty()
          : OptionalInt.of(otherMachinesVersion);
    }

    private static boolean isReserved(String name) {
      return name.startsWith("balsa.");
    }

    boolean hasMachine(String name) {
      return machines.containsKey(name) || (otherMachines != null && !isReserved(name));
    }

    StateMachine<Bytes> newMachine(String name, Path state) {
      if (!hasMachine(name)) {
        throw new InvalidConfigException(
            "this host declares no group " + name + ". Upgrade it, or delete the group");
      }
      return machines
          .getOrDefault(name, path -> Objects.requireNonNull(otherMachines).apply(name, path))
          .apply(state);
    }

    /**
     * Lets the configuration determine the hosts, instead of {@link RaftAdmin#addHost} and {@link RaftAdmin#removeHost}: for
     * example, the first pods of a StatefulSet. The list of the metadata group's leader counts. A server outside the list stores
     * nothing, and acts as a client.
     *
     * @param hosts names and endpoints in the form of the seeds
     */
    public Builder hosts(String hosts) {
      wantedHosts = Seeds.parseNamed(hosts);
      seeds.putAll(wantedHosts);
      return this;
    }

    /** Sets the number of voters in each group of a new cluster. Default: 3. Later, use {@link RaftAdmin#setReplicas}. */
    public Builder replicas(int count) {
      replicas = AdminService.checkReplicas(count);
      return this;
    }

    /** Makes this host a {@linkplain io.balsa.raft.RaftWitness witness}, which gets places only while data hosts are missing. */
    public Builder witness() {
      isWitness = true;
      return this;
    }

    /** Like {@link #archive(Function, ArchiverConfig)}, without encryption, in a directory that all hosts share. */
    public Builder archive(Path shared) {
      return archive(
          group -> new Archive(ObjectStore.directory(shared.resolve(group)), Optional.empty()),
          ArchiverConfig.DEFAULT);
    }

    /**
     * Copies the snapshots and commands of all groups to archives, for {@link RaftAdmin#restoreGroup}. A group whose archive isn't
     * empty is never created empty.
     *
     * @param archiveOfGroup returns a separate archive for each name, the same on all hosts
     */
    public Builder archive(Function<String, Archive> archiveOfGroup, ArchiverConfig settings) {
      archives = Optional.of(archiveOfGroup);
      archiverConfig = settings;
      return this;
    }

    /**
     * Lets remote clients change the cluster, which can delete all data. By default, none may.
     *
     * @param isAllowed decides by the client's verified certificate, which is empty without TLS. Must not block
     */
    public Builder allowAdministration(Predicate<Optional<X509Certificate>> isAllowed) {
      isAdministrator = isAllowed;
      return this;
    }

    /** Adds a callback for each replica with data, just before it starts: for {@link RaftMeters}, listeners or {@link RaftNode#onFailure}. */
    public Builder onOpen(BiConsumer<String, RaftNode<?>> callback) {
      onOpen = onOpen.andThen(callback);
      return this;
    }

    /** Sets how hosts and clients are connected, for example with TLS. Default: {@link Network#byDefault}. */
    public Builder network(Network value) {
      network = value;
      return this;
    }

    /** Sets how the log is stored in the given directory. Default: {@link FileLogStore}. */
    public Builder logStore(Function<Path, LogStore> opener) {
      logStores = opener;
      return this;
    }

    /** Sets the timeouts and limits of all groups. Default: {@link RaftConfig#DEFAULT}. */
    public Builder config(RaftConfig value) {
      config = value;
      return this;
    }

    /** Sets how long this server's own commands, queries and administration are retried. Default: 30 s. */
    public Builder timeout(Duration value) {
      timeout = value;
      return this;
    }

    /** Sets how long a process may be silent until its sessions expire. Default: one minute. */
    public Builder sessionTtl(Duration value) {
      sessionTtl = SessionLimits.DEFAULT.withTtl(value).ttl();
      return this;
    }

    /** Sets how long deleted groups, and replicas that a recovery has replaced, are kept. Default: one day. */
    public Builder retention(Duration value) {
      retention = value;
      return this;
    }

    /** Sets the source of time and threads, which the server doesn't close, and the file system. For simulations. */
    public Builder environment(RaftRuntime time, Disk files) {
      runtime = time;
      disk = files;
      return this;
    }

    String endpoint() {
      return Objects.requireNonNull(seeds.get(self));
    }

    Transport transport() {
      return Objects.requireNonNull(transport);
    }

    /**
     * Starts the server, and blocks until it has opened its replicas. Doesn't wait for other hosts. Closes everything on failure.
     * A replica that can't be opened is logged, and shown by {@link RaftAdmin#status}.
     *
     * @throws InvalidConfigException if the directory belongs to another host or kind of host, or the server can't listen on its endpoint
     * @throws io.balsa.raft.model.StorageException if the directory is in use or damaged
     */
    public RaftServer start() {
      Deque<AutoCloseable> opened = new ArrayDeque<>();
      try {
        Network chosen = network == null ? Network.byDefault() : network;
        Dialer dialer = open(opened, chosen.dialer());
        seeds.values().forEach(dialer::checkEndpoint);
        ThreadRuntime own = runtime == null ? open(opened, new ThreadRuntime()) : null;
        Transport peers = open(opened, chosen.transport(self, endpoint()));
        transport = peers;
        RaftHost.Builder host =
            RaftHost.builder(self)
                .runtime(Objects.requireNonNullElse(runtime, own))
                .config(config)
                .transport(peers)
                .logStore(open(opened, logStores.apply(directory.resolve("log"))))
                .snapshotStore(FileSnapshotStore.on(disk, directory.resolve("snapshots")));
        opened.removeIf(
            part -> part != dialer && part != own); // The host closes the others, even if it fails.
        seeds.forEach(peers::setEndpoint);
        RaftServer server =
            open(
                opened,
                new RaftServer(
                    this, open(opened, host.start()), dialer, own == null ? () -> {} : own::close));
        server.start();
        return server;
      } catch (RuntimeException | LinkageError e) {
        for (AutoCloseable part : opened) {
          try {
            part.close();
          } catch (Exception suppressed) {
            e.addSuppressed(suppressed);
          }
        }
        throw e;
      }
    }

    private static <T extends AutoCloseable> T open(Deque<AutoCloseable> opened, T part) {
      opened.push(part);
      return part;
    }
  }
}
