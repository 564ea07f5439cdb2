package io.balsa.raft.testkit.server;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Simulated servers with counters. The first three are each other's seeds. */
final class Servers {
  static final List<String> FIRST = List.of("n1", "n2", "n3");
  static final List<String> GROUPS = List.of("a", "b", "c", "d");
  static final Duration PATIENCE = Duration.ofMinutes(2);
  static final Path DATA = Path.of("/data");

  final World world;
  final SimNetwork network;
  BiConsumer<String, RaftServer.Builder> settings = (host, builder) -> {};
  UnaryOperator<Disk> mounts = disk -> disk;
  boolean refillsEmptyDirectories = true;
  List<String> declaredGroups = GROUPS;
  String seeds = "n1=n1,n2=n2,n3=n3";

  /** The hosts on which a command of {@link #GROUPS} with a negative amount never returns. */
  final Set<String> blockedByNegatives = new TreeSet<>();

  /** The hosts on which closing a state machine of {@link #GROUPS} never returns. Also affects open ones. */
  final Set<String> blockedInClose = new TreeSet<>();

  private final Map<String, SimDisk> disks = new TreeMap<>();
  private final Map<String, SimProcess> processes = new TreeMap<>();
  private final Map<String, RaftServer> servers = new TreeMap<>();
  private @Nullable RaftClient client;

  /** Adds its commands, and publishes the sums. */
  static final class Counter implements StateMachine<Bytes>, AutoCloseable {
    private long value;
    private int version;
    private Runnable onNegative = () -> {};
    private Runnable onWrite = () -> {};
    private Runnable onClose = () -> {};
    private Runnable onRehearsal = () -> {};
    private Consumer<Bytes> publisher = sum -> {};

    static Counter runningAtNegatives(Runnable task) {
      Counter counter = new Counter();
      counter.onNegative = task;
      return counter;
    }

    static Counter startingAt(long value) {
      Counter counter = new Counter();
      counter.value = value;
      return counter;
    }

    static Counter failingAtNegatives() {
      Counter counter = new Counter();
      counter.onNegative =
          () -> {
            throw new ArithmeticException("expected by the test");
          };
      return counter;
    }

    Counter runningInSnapshots(Runnable task) {
      onWrite = task;
      return this;
    }

    Counter runningInRehearsals(Runnable task) {
      onRehearsal = task;
      return this;
    }

    @Override
    public void rehearseFinalization() {
      onRehearsal.run();
    }

    @Override
    public void close() {
      onClose.run();
    }

    Counter withVersion(int release) {
      version = release;
      return this;
    }

    @Override
    public void attach(CommandContext context) {
      publisher = sum -> context.publish(Bytes.EMPTY, sum);
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public Bytes apply(EntryId id, Bytes command) {
      if (command.getLong(0) < 0) {
        onNegative.run();
      }
      value += command.getLong(0);
      publisher.accept(Bytes.ofLong(value));
      return Bytes.ofLong(value);
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.ofLong(value);
    }

    @Override
    public Snapshot capture() {
      long captured = value;
      return out -> {
        onWrite.run();
        out.writeLong(captured);
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      value = in.readLong();
    }
  }

  Servers(World world) {
    this.world = world;
    network =
        new SimNetwork(world, new SimNetwork.Quality(World.MILLI, true, 0, 0, 0, World.SECOND));
  }

  /** Starts and bootstraps the first hosts, and lets each group count to 1,000. */
  void install() {
    FIRST.forEach(this::start);
    admin().bootstrap();
    awaitReady();
    GROUPS.forEach(group -> add(group, 1000));
  }

  RaftServer start(String host) {
    return start(host, host);
  }

  /** Starts a host on a machine, whose name is its endpoint and selects its disk. */
  RaftServer start(String self, String host) {
    servers.put(host, world.join(launch(self, host)));
    return server(host);
  }

  /** Begins a start, which a crash may interrupt. */
  CompletableFuture<RaftServer> launch(String self, String host) {
    SimProcess process = world.newProcess(host);
    processes.put(host, process);
    Disk files = mounts.apply(disk(host).mount(process));
    RaftServer.Builder builder =
        RaftServer.builder(self, DATA, seeds + "," + self + "=" + host)
            .network(new SimEndpoints(network, process))
            .environment(process, files)
            .logStore(path -> FileLogStore.on(files, path, 64 << 10))
            .config(RaftConfig.builder().snapshotEveryEntries(20).keepEntries(5).build())
            .groups((name, directory) -> new Counter())
            .allowAdministration(certificate -> true);
    declaredGroups.forEach(group -> builder.group(group, directory -> counterOn(host)));
    if (refillsEmptyDirectories) {
      builder.refillEmptyDirectory();
    }
    settings.accept(host, builder);
    return CompletableFuture.supplyAsync(builder::start, process::spawn);
  }

  private Counter counterOn(String host) {
    Counter counter = new Counter();
    if (blockedByNegatives.contains(host)) {
      counter.onNegative = () -> world.join(new CompletableFuture<Void>());
    }
    counter.onClose =
        () -> {
          if (blockedInClose.contains(host)) {
            world.join(new CompletableFuture<Void>());
          }
        };
    return counter;
  }

  RaftServer server(String host) {
    return Objects.requireNonNull(servers.get(host));
  }

  /** Delays all that a host does for administrators and for the metadata, while its replicas continue. */
  void stallAgent(String host, long nanos) {
    Objects.requireNonNull(processes.get(host)).stall("balsa-agent", nanos);
  }

  /** Delays the deletions of a host's replicas, after they have been closed. */
  void stallDeletions(String host, long nanos) {
    Objects.requireNonNull(processes.get(host)).stall("balsa-delete", nanos);
  }

  void jumpWallClock(String host, Duration ahead) {
    Objects.requireNonNull(processes.get(host)).jumpWallClock(ahead.toMillis());
  }

  SimDisk disk(String host) {
    return disks.computeIfAbsent(host, name -> new SimDisk(world, name));
  }

  void crash(String... hosts) {
    for (String host : hosts) {
      Objects.requireNonNull(processes.get(host)).crash();
      disk(host).losePower();
    }
  }

  void restart(String host) {
    crash(host);
    start(host);
  }

  /** Starts and adds hosts, and waits until they have their shares of the replicas. */
  void grow(String... hosts) {
    for (String host : hosts) {
      start(host);
      admin().addHost(host, host);
    }
    awaitReady();
  }

  ClusterStatus.Group status(String group) {
    return admin().status().group(group).orElseThrow();
  }

  /** Runs a blocking call in the process of a host. */
  <T> CompletableFuture<T> on(String host, Function<RaftServer, T> call) {
    return CompletableFuture.supplyAsync(
        () -> call.apply(server(host)), Objects.requireNonNull(processes.get(host))::spawn);
  }

  /** Restarts the hosts with empty disks. */
  void wipe(String... hosts) {
    crash(hosts);
    for (String host : hosts) {
      disk(host).wipe();
      start(host);
    }
  }

  RaftClient connect(String endpoints) {
    SimProcess process = world.newProcess("client");
    return RaftClient.builder(endpoints)
        .network(new SimEndpoints(network, process))
        .runtime(process)
        .connect();
  }

  RaftClient client() {
    if (client == null) {
      client = connect(seeds);
    }
    return client;
  }

  RaftAdmin admin() {
    return client().admin();
  }

  void awaitReady() {
    admin().awaitReady(PATIENCE);
  }

  long add(String group, long amount) {
    return world.join(client().group(group).propose(Bytes.ofLong(amount))).getLong(0);
  }

  /** Returns the sums of all {@link #GROUPS}. */
  List<Long> sums() {
    return GROUPS.stream().map(group -> add(group, 0)).toList();
  }

  /** Recovers each replica that a stopped host has set aside as a node of its own, and returns their sums. */
  List<Long> supersededSums(String host) throws IOException {
    SimProcess process = world.newProcess("operator");
    Disk files = disk(host).mount(process);
    Path root = DATA.resolve("superseded");
    List<Long> sums =
        files.list(root).stream()
            .filter(name -> !name.startsWith("g0-")) // The metadata group has no counter.
            .map(name ->
                world.join(
                    CompletableFuture.supplyAsync(
                        () -> sumOf(host, process, files, root.resolve(name)), process::spawn)))
            .toList();
    process.crash();
    return sums;
  }

  private long sumOf(String host, SimProcess process, Disk files, Path copy) {
    NodeId self = NodeId.of(host);
    LogStore log = FileLogStore.on(files, copy.resolve("log"), 1 << 20);
    SnapshotStore snapshots = FileSnapshotStore.on(files, copy.resolve("snapshots"));
    GroupId group = log.groups().firstKey();
    var _ =
        OfflineLog.makeOnlyVoter(log, snapshots, group, self, Optional.empty(), Membership::data);
    log.close();
    SimNetwork isolated =
        new SimNetwork(world, new SimNetwork.Quality(World.MILLI, true, 0, 0, 0, World.SECOND));
    try (RaftHost alone =
        RaftHost.builder(self)
            .runtime(process)
            .transport(new SimEndpoints(isolated, process).transport(self, "operator"))
            .logStore(FileLogStore.on(files, copy.resolve("log"), 1 << 20))
            .snapshotStore(snapshots)
            .start()) {
      Counter counter = new Counter();
      counter.version = 1; // The copy may be one of the locks.
      RaftNode<?> node =
          alone.openGroup(
              group, SessionStateMachine.of(counter, ResultCodec.BYTES), Membership.NONE);
      return world.join(node.query(ReadMode.LOCAL, () -> counter.value));
    }
  }

  ReplicaRecords records(String host) throws IOException {
    return ReplicaRecords.read(disk(host).files(), DATA);
  }

  /** Returns the number of data groups of which a host has files. */
  int stored(String host) {
    try {
      return disk(host).files().list(DATA.resolve("state")).size();
    } catch (IOException e) {
      return 0;
    }
  }
}
