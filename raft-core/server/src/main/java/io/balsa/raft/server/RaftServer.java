package io.balsa.raft.server;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryLocation.Relocation;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.host.Host;
import io.balsa.raft.server.host.Imports;
import io.balsa.raft.server.host.Startup;
import io.balsa.raft.server.locks.LockMachine;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.settings.Seeds;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.spi.Transport.Network;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A host of a cluster. It keeps replicas of any number of groups in one directory, serves them to clients, and is a client
 * itself. A metadata group records the hosts and groups; the hosts follow it, and repair damaged replicas by themselves. Thread-safe. A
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
  private final ServerSettings settings;
  private final Host host;
  private final ClusterClient cluster;
  private final RaftClient client;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final Runnable closeRuntime;

  private RaftServer(
      ServerSettings settings, Host host, ClusterClient cluster, Runnable closeRuntime) {
    this.settings = settings;
    this.host = host;
    this.cluster = cluster;
    this.client = new RaftClient(cluster, () -> {});
    this.closeRuntime = closeRuntime;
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

  @Override
  public RaftGroup group(String name) {
    return client.group(name);
  }

  @Override
  public ReplicatedLocks locks() {
    return client.locks();
  }

  /** Returns the cluster's administration API. Unlike a remote client, a host needs no permission to use it. */
  @Override
  public RaftAdmin admin() {
    return client.admin();
  }

  /**
   * Like {@link Builder#onOpen}, for code that needs the running server: calls back with this host's present replica of a group,
   * and with each later one. The callback runs on a thread of the server, and must not block.
   */
  public void onOpen(String group, Consumer<RaftNode<?>> callback) {
    host.onOpen(group, callback);
  }

  /** Returns the ids of this host's directory and cluster. */
  public HostIdentity identity() {
    return host.identity();
  }

  /**
   * Returns why this host isn't ready, or empty once the cluster knows it at its endpoint, and its replicas have caught up and vote.
   * For a readiness probe. Doesn't block.
   *
   * <p>A replica that stops at its start, or within ten minutes after a restart, makes the host unready, which halts a faulty
   * rolling upgrade. A later stop doesn't, nor does a group that has failed on several hosts; see {@link #unhealthyGroups}.
   */
  public Optional<String> whyNotReady() {
    return readinessProblem().map(Problem::toString);
  }

  /** Like {@link #whyNotReady}, for programs that decide by the cause. */
  public Optional<Problem> readinessProblem() {
    if (host.stopped().isDone()) {
      return Optional.of(Problem.of(Cause.SERVER_STOPPED).withHost(name()));
    }

    boolean isArriving = host.isConfined() && settings.wantedHosts().containsKey(settings.self());
    // A server that the cluster doesn't list as a host is ready. The cluster's list counts, not
    // this server's own: a rolling update that adds this host must go on, and one that removes it
    // must wait until its voters have moved.
    if (!settings.wantedHosts().isEmpty()
        && !isArriving
        && cluster.hosts().isOutside(settings.endpoint())) {
      return Optional.empty(); // It only acts as a client.
    }
    return host.whyNotReady();
  }

  /** Returns the groups whose replicas on this host have stopped, lack a leader or haven't caught up, with the reasons. Doesn't block. */
  public SortedMap<String, String> unhealthyGroups() {
    SortedMap<String, String> reasons = new TreeMap<>();
    groupProblems().forEach((group, problem) -> reasons.put(group, problem.toString()));
    return reasons;
  }

  /** Like {@link #unhealthyGroups}, for programs that decide by the cause. */
  public SortedMap<String, Problem> groupProblems() {
    return host.groupProblems();
  }

  /** Returns the copies that this host keeps of replaced replicas, beginning with the oldest; see {@link FormerReplica}. Doesn't block. */
  public List<FormerData> formerData() {
    return host.formerData();
  }

  /**
   * Creates a group that begins with data which this host has. The other hosts copy it from here, so keep the original until
   * the cluster is ready. All hosts need a state machine from {@link Builder#importedGroup} or {@link Builder#groups}. Blocks.
   *
   * <p>The call first reserves the name. If it then fails, or the process ends, the group has either all data, or doesn't serve.
   * Repeat the call on this host, or delete the group.
   *
   * @param source returns a state machine of the group's kind that contains the data. It runs on the calling thread, and gets an empty
   *     scratch directory. The server captures and closes the state machine, which must have the version of the group's state machines
   * @return false if an earlier call on this host has imported the group, which then doesn't change
   * @throws IllegalStateException if the group exists, and isn't this host's import; and like the methods of {@link RaftAdmin}
   */
  public boolean importGroup(String name, Function<Path, StateMachine<Bytes>> source) {
    if (settings.isWitness() || GroupNames.isReserved(name) || !settings.hasMachine(name)) {
      throw new IllegalArgumentException(
          "this host can't import "
              + name
              + "; see RaftServer.Builder.importedGroup. Nothing was changed");
    }
    Imports imports = host.imports();
    imports.requireFinalized(name);
    return imports.run(admin().reserve(name, name(), imports::knows), source);
  }

  String name() {
    return settings.self().value();
  }

  /** Returns the archivers of this host's replicas by group, to monitor them; see {@link Builder#archive}. */
  public SortedMap<String, Archiver> archivers() {
    return host.archivers();
  }

  /**
   * Returns a future that completes when the server is closed, and fails if a disk or the metadata group has failed. Most
   * applications then end their process; the next start repairs a damaged log. A failed state machine stops only its replica; see {@link Builder#onOpen}.
   */
  public CompletableFuture<Void> stopped() {
    return host.stopped().copy();
  }

  /** Closes the client within this server, transfers its leaderships, and closes the state machines. Blocks; idempotent. In a callback of a replica, it throws an {@link IllegalStateException}; repeat it on another thread. */
  @Override
  public void close() {
    if (isClosing.getAndSet(true)) {
      return;
    }
    try {
      client.close();
      host.close();
    } catch (RuntimeException | Error e) {
      isClosing.set(false); // Each step can be repeated.
      throw e;
    }

    closeRuntime.run();
  }

  /** Configures a server. Not thread-safe. Changes after {@link #start} don't affect the running server. */
  public static final class Builder {
    private final NodeId self;
    private final Path directory;
    private final SortedMap<NodeId, String> seeds;
    private final SortedMap<String, Function<Path, StateMachine<Bytes>>> machines = new TreeMap<>();
    private final Set<String> imported = new HashSet<>();
    private SortedMap<NodeId, String> wantedHosts = new TreeMap<>();
    private Relocation relocation = Relocation.NONE;
    private int replicas = 3;
    private boolean isWitness;
    private boolean comparesReplicas = true;
    private String zone = "";
    private boolean refillsEmptyDirectory;
    private RaftConfig config = RaftConfig.DEFAULT;
    private Duration timeout = RaftClient.TIMEOUT;
    private Duration sessionTtl = SessionLimits.DEFAULT.ttl();
    private Duration retention = Duration.ofDays(1);
    private long eventBytesMax = 16L << 20;
    private Disk disk = Disk.ofSystem();
    private Optional<Function<String, Archive>> archives = Optional.empty();
    private ArchiverConfig archiverConfig = ArchiverConfig.DEFAULT;
    private Predicate<Optional<X509Certificate>> isAdministrator = certificate -> false;
    private boolean allowsLocalAdministration;
    private BiPredicate<Optional<String>, Request> isPermitted = (caller, request) -> true;
    private BiConsumer<String, RaftNode<?>> onOpen = (name, node) -> {};
    private Optional<ServerSettings.Factory> otherMachines = Optional.empty();
    private @Nullable Function<Path, LogStore> logStores;
    private @Nullable Network network;
    private @Nullable RaftRuntime runtime;
    private BiFunction<Path, Function<Path, StateMachine<Bytes>>, StateMachine<Bytes>> opener =
        (path, factory) -> factory.apply(path);

    private Builder(NodeId self, Path directory, SortedMap<NodeId, String> seeds) {
      if (!seeds.containsKey(self)) {
        throw new InvalidConfigException(
            "the seeds must contain this host's own endpoint, as " + self + "=HOST:PORT");
      }
      this.self = self;
      this.directory = directory;
      this.seeds = seeds;
      machines.put(GroupNames.LOCKS, path -> new LockMachine(LockMachine.BYTES_MAX));
    }

    /**
     * Declares a group, which the cluster creates once all data hosts declare it, unless it exists or was deleted. The
     * {@linkplain RaftAdmin#status status} says why a declared group doesn't exist.
     *
     * @param machine opens a new state machine for each start of a replica, in a directory of its own. The server adds the
     *     sessions, and closes the state machine if it is {@link AutoCloseable}. While the group doesn't exist, the server also opens
     *     and closes one in a scratch directory, to learn its {@link StateMachine#version}. It may open several groups at the same time,
     *     and a restore that {@linkplain Restore#replacing replaces} a group opens a second state machine beside the running one
     * @throws IllegalArgumentException if the name is invalid or already declared. Names that begin with {@code balsa.} are reserved
     */
    public Builder group(String name, Function<Path, StateMachine<Bytes>> machine) {
      if (GroupNames.isReserved(name)
          || machines.putIfAbsent(GroupNames.check(name), machine) != null) {
        throw new IllegalArgumentException("the name " + name + " is reserved or already declared");
      }
      return this;
    }

    /** Like {@link #group}, but the cluster doesn't create the group. It begins with {@link RaftServer#importGroup}. */
    public Builder importedGroup(String name, Function<Path, StateMachine<Bytes>> machine) {
      group(name, machine);
      imported.add(name);
      return this;
    }

    /** Like {@link #groups(BiFunction, int)}, for state machines of version 0. */
    public Builder groups(BiFunction<String, Path, StateMachine<Bytes>> factory) {
      return groups(factory, 0);
    }

    /**
     * Sets the state machines of the groups that {@link RaftAdmin#createGroup} creates at run time, by their names. The factory must be
     * thread-safe, because the server opens several groups at the same time.
     *
     * @param version the {@link StateMachine#version} of all of them; a replica with another one fails to open. The cluster must know
     *     it while there is no such group, so that one that is created during an upgrade lets the hosts go back
     */
    public Builder groups(BiFunction<String, Path, StateMachine<Bytes>> factory, int version) {
      if (version < 0) {
        throw new IllegalArgumentException("the version must be at least 0, but is " + version);
      }
      otherMachines = Optional.of(new ServerSettings.Factory(factory, version));
      return this;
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

    /**
     * Declares that this host has moved here with its directory, and <b>never runs at its former endpoint again</b>. Without this
     * or {@link #forkedFrom}, a directory refuses to start at another endpoint. The seeds must name all hosts where they run now.
     * Any number of hosts can move at once. The setting has no effect on later starts.
     *
     * @param formerSeeds the former endpoint of this host, or the former seeds of all hosts
     */
    public Builder movedFrom(String formerSeeds) {
      return relocate(formerSeeds, Optional.empty());
    }

    /**
     * Declares that the directory is a copy, which becomes a part of a separate cluster with a new id. The original may keep
     * running. The seeds must name all copies. A fork can't have an {@link #archive}. The setting has no effect on later starts.
     *
     * @param formerSeeds the endpoint of the original host, or the seeds of the original cluster
     * @param name the same on all copies, and a new one for each fork, such as {@code staging-2030-01-31}
     */
    public Builder forkedFrom(String formerSeeds, String name) {
      return relocate(formerSeeds, Optional.of(name));
    }

    private Builder relocate(String formerSeeds, Optional<String> fork) {
      if (!relocation.equals(Relocation.NONE)) {
        throw new InvalidConfigException(
            "declare either one move or one fork, and remove the earlier one");
      }
      relocation = new Relocation(Seeds.parse(formerSeeds).endpoints(), fork);
      return this;
    }

    /** Sets the number of voters in each group of a new cluster. Default: 3. Later, use {@link RaftAdmin#setReplicas}. */
    public Builder replicas(int count) {
      replicas = Metadata.checkReplicas(count);
      return this;
    }

    /**
     * Lets the cluster refill this host if it has voted before, but now starts with an empty directory. By default, it waits,
     * because its volume may merely be unmounted. Enables {@link RaftConfig#refillEmptyDirectory} in any {@link #config}.
     */
    public Builder refillEmptyDirectory() {
      refillsEmptyDirectory = true;
      return this;
    }

    /**
     * Names the zone, rack or room whose hosts may fail together. The cluster spreads the replicas of each group over the
     * zones. By default, and with an empty name, a host is a zone of its own. A restart may change it.
     */
    public Builder zone(String name) {
      zone = name;
      return this;
    }

    /**
     * Sets whether the replicas of each group compare digests of their results and states, so that one that differs stops serving.
     * Default: true. Use the same value on all hosts; that of a group's leader counts. See {@link RaftAdmin#repairGroup(String)}.
     */
    public Builder compareReplicas(boolean isEnabled) {
      comparesReplicas = isEnabled;
      return this;
    }

    /** Makes this host a {@linkplain io.balsa.raft.RaftWitness witness}, which joins groups only while there are too few data hosts. */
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

    /**
     * Lets the clients on this machine, or in this pod, change the cluster, besides those of {@link #allowAdministration}. Don't use
     * it if a proxy on this machine forwards other clients.
     */
    public Builder allowLocalAdministration() {
      allowsLocalAdministration = true;
      return this;
    }

    /**
     * Permits only some calls of groups and locks, and refuses the others. By default, every client that can connect may make all.
     * Use the same rule on all hosts, because a client can choose its host. It also applies to the servers' own calls.
     *
     * @param isAllowed must be fast, and not block
     */
    public Builder allowCalls(Predicate<GroupCall> isAllowed) {
      isPermitted = (caller, request) -> isAllowed.test(GroupCall.of(caller, request));
      return this;
    }

    /** Adds a callback for each replica with data, just before it starts: for {@link RaftMeters}, listeners or {@link RaftNode#onFailure}. */
    public Builder onOpen(BiConsumer<String, RaftNode<?>> callback) {
      onOpen = onOpen.andThen(callback);
      return this;
    }

    /** Sets how hosts and clients are connected, for example with TLS. Default: {@link Network#byDefault}, which works only on loopback. */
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

    /**
     * Sets the memory for the recent events of all groups. A subscriber that was disconnected continues without a gap if a replica
     * still has its events. Each counts with its key, its value and 200 bytes. Default: 16 MiB.
     */
    public Builder eventBytesMax(long value) {
      if (value <= 0) {
        throw new InvalidConfigException("eventBytesMax must be positive, but was " + value);
      }
      eventBytesMax = value;
      return this;
    }

    /** Sets how long a process may be silent until its sessions expire. Default: one minute. */
    public Builder sessionTtl(Duration value) {
      sessionTtl = SessionLimits.DEFAULT.withTtl(value).ttl();
      return this;
    }

    /**
     * Sets how long deleted groups, and replicas that a recovery or a repair has replaced, are kept. Default: one day. The copy of a
     * replica with commands that its group has lost by a rollback of disks stays until you delete it.
     */
    public Builder retention(Duration value) {
      retention = value;
      return this;
    }

    /** Sets the source of time and threads, which the server doesn't close, and the file system. For simulations. */
    @Internal
    @SuppressWarnings("exports")
    public Builder environment(RaftRuntime time, Disk files) {
      runtime = time;
      disk = files;
      return this;
    }

    /**
     * Like {@link #environment(RaftRuntime, Disk)}, for state machines that can't use that file system.
     *
     * @param states opens each state machine, given its directory in {@code files} and its factory
     */
    @Internal
    @SuppressWarnings("exports")
    public Builder environment(
        RaftRuntime time,
        Disk files,
        BiFunction<Path, Function<Path, StateMachine<Bytes>>, StateMachine<Bytes>> states) {
      opener = states;
      return environment(time, files);
    }

    /**
     * Starts the server, and blocks until it has opened its replicas. Closes everything on failure. Waits for other hosts only to
     * repair a damaged log, at most for the {@link #timeout}.
     * A replica that can't be opened is logged, and shown by {@link RaftAdmin#status}. If a failure of the start
     * has a remedy, {@link Problem#findIn} returns its cause.
     *
     * @throws InvalidConfigException if the directory belongs to another host or kind of host, has run at another
     *     endpoint (see {@link #movedFrom}), or the server can't listen on its endpoint
     * @throws io.balsa.raft.model.StorageException if the directory is in use, or is damaged and can't be repaired
     * @throws io.balsa.raft.model.UnsupportedFormatException if another version of Balsa wrote the directory, which stays unchanged
     */
    public RaftServer start() {
      return Startup.run(this::startServer);
    }

    private RaftServer startServer(Startup startup) {
      ServerSettings settings = toSettings();
      Dialer dialer = startup.add(settings.network().dialer());
      seeds.values().forEach(dialer::checkEndpoint);
      ThreadRuntime own = runtime == null ? startup.add(new ThreadRuntime()) : null;
      RaftRuntime threads = Objects.requireNonNullElse(runtime, own);
      Host host = startup.add(Host.open(settings, threads, dialer));
      ClusterClient cluster =
          new ClusterClient(
              dialer, List.copyOf(seeds.values()), Optional.of(host.service()), timeout, threads);
      return new RaftServer(settings, host, cluster, own == null ? () -> {} : own::close);
    }

    private ServerSettings toSettings() {
      Disk files = disk;
      boolean admitsLocal = allowsLocalAdministration;
      Predicate<Optional<X509Certificate>> admits = isAdministrator;
      return new ServerSettings(
          self,
          directory,
          seeds,
          wantedHosts,
          relocation,
          machines,
          imported,
          otherMachines,
          opener,
          replicas,
          isWitness,
          comparesReplicas,
          zone,
          refillsEmptyDirectory ? config.toBuilder().refillEmptyDirectory(true).build() : config,
          timeout,
          sessionTtl,
          retention,
          eventBytesMax,
          network == null ? Network.byDefault() : network,
          files,
          logStores == null
              ? path -> FileLogStore.on(files, path, FileLogStore.SEGMENT_BYTES)
              : logStores,
          archives,
          archiverConfig,
          client -> (admitsLocal && client.isLocal()) || admits.test(client.certificate()),
          isPermitted,
          onOpen);
    }
  }
}
