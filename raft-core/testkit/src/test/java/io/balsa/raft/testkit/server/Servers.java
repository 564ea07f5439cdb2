package io.balsa.raft.testkit.server;

import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.ReplicaStatus;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.SimTransport;
import io.balsa.raft.testkit.world.World;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Five simulated servers. The first three start with four counters. */
final class Servers {
  static final List<String> FIRST = List.of("n1", "n2", "n3");
  static final List<String> ALL = List.of("n1", "n2", "n3", "n4", "n5");
  static final int GROUPS = 4;
  private static final Path DATA = Path.of("/data");

  final World world;
  final SimNetwork network;
  final RaftClient client;
  final RaftAdmin admin;
  boolean allowsAdministration = true;
  int closedMachines;
  int paddingBytes;
  private final RaftConfig config;

  /** The replicas whose state machines can't be opened, such as "n1/g0". */
  Set<String> damaged = Set.of();

  private final Map<String, SimDisk> disks = new TreeMap<>();
  private final Map<String, SimProcess> processes = new TreeMap<>();

  private final class Counter implements StateMachine<Long>, AutoCloseable {
    private long value;

    @Override
    public Long apply(EntryId id, Bytes command) {
      return ++value;
    }

    @Override
    public Snapshot capture() {
      long captured = value;
      byte[] padding = new byte[paddingBytes];
      new SplittableRandom(1).nextBytes(padding);
      return out -> {
        out.writeLong(captured);
        out.write(padding);
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      value = in.readLong();
      in.skipNBytes(paddingBytes);
    }

    @Override
    public void close() {
      closedMachines++;
    }
  }

  Servers(World world) {
    this.world = world;
    var settings =
        RaftConfig.builder()
            .snapshotEveryEntries(20)
            .keepEntries(5)
            .snapshotChunkBytes(16 << 10)
            .snapshotBytesPerSecond(16 << 10);
    config =
        (world.seed() % 2 == 0 ? settings.bootstrapQuorum(BootstrapQuorum.MAJORITY) : settings)
            .build();
    network =
        new SimNetwork(world, new SimNetwork.Quality(World.MILLI, true, 0, 0, 0, World.SECOND));
    ALL.forEach(this::start);
    client = connect(world.newProcess("client"), 500);
    admin = RaftAdmin.of(connect(world.newProcess("admin"), 15));
  }

  RaftClient connect(SimProcess process, int timeoutSeconds) {
    return RaftClient.builder(new SimDialer(network, process), String.join(",", ALL))
        .runtime(process)
        .timeout(Duration.ofSeconds(timeoutSeconds))
        .connect();
  }

  SimDisk disk(String host) {
    return disks.computeIfAbsent(host, name -> new SimDisk(world, name));
  }

  SimProcess process(String host) {
    return Objects.requireNonNull(processes.get(host));
  }

  void start(String host) {
    SimProcess process = world.newProcess(host);
    processes.put(host, process);
    var builder =
        RaftServer.builder(
                NodeId.of(host), DATA, (group, directory) -> open(host, group), ResultCodec.LONG)
            .transport(new SimTransport(network, process, NodeId.of(host)))
            .runtime(process)
            .disk(disk(host).mount(process), 64 << 10)
            .config(config)
            .initialGroups(GROUPS, FIRST.stream().map(NodeId::of).toList());
    if (allowsAdministration) {
      builder.allowAdministration(certificate -> true);
    }
    process.spawn(builder::start);
  }

  private Counter open(String host, GroupId group) {
    if (damaged.contains(host + "/" + group)) {
      throw new StorageException("damaged");
    }
    return new Counter();
  }

  void crash(String host) {
    process(host).crash();
    disk(host).losePower();
  }

  void restart(String host) {
    crash(host);
    start(host);
    world.sleep(3 * World.SECOND);
  }

  void replaceVolume(String host) {
    crash(host);
    disk(host).wipe();
    restart(host);
  }

  CompletableFuture<Long> propose(GroupId group) {
    return client.group(group, ResultCodec.LONG).propose(Bytes.ofLong(1));
  }

  long increment(GroupId group) {
    return world.join(propose(group));
  }

  /** Uses a new session, which can't be ahead of a recovered group. */
  long incrementAsNewClient(GroupId group) {
    try (RaftClient fresh = connect(world.newProcess("client"), 15)) {
      return world.join(fresh.group(group, ResultCodec.LONG).propose(Bytes.ofLong(1)));
    }
  }

  /** Returns the hosts that have a directory for the group. */
  List<String> storing(GroupId group) {
    return ALL.stream()
        .filter(host -> disk(host).files().isDirectory(DATA.resolve("state/" + group)))
        .toList();
  }

  /** Counts the matching replicas on each running host. */
  List<Long> count(Predicate<ReplicaStatus> matches) {
    return admin.status().stream()
        .map(host -> host.replicas().values().stream().filter(matches).count())
        .toList();
  }
}
