package io.balsa.examples.bench.rebalance;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One measurement of how soon a new host gets its share of the groups. Uses only the JDK and the library's API, so that {@code
 * java -cp JARS RebalanceTrial.java} can measure another build.
 */
public final class RebalanceTrial {
  private static final Duration PATIENCE = Duration.ofHours(1);

  private final Path directory;
  private final List<String> endpoints;
  private final List<RaftServer> servers = new ArrayList<>();
  private final Queue<RaftNode<?>> first = new ConcurrentLinkedQueue<>();
  private final Map<String, RaftNode<?>> received = new ConcurrentHashMap<>();

  /** The seconds until the new host has replaced a voter in its share of the groups, and until the cluster is ready. */
  record Result(double shareSeconds, double readySeconds) {}

  RebalanceTrial(Path directory, IntStream ports) {
    this.directory = directory;
    endpoints = ports.limit(4).mapToObj(port -> "127.0.0.1:" + port).toList();
  }

  /** The arguments are an empty directory, the first of four free ports, and the number of groups. */
  public static void main(String[] args) {
    IntStream ports = IntStream.iterate(Integer.parseInt(args[1]), port -> port + 1);
    System.out.println(new RebalanceTrial(Path.of(args[0]), ports).run(Integer.parseInt(args[2])));
  }

  Result run(int groups) {
    try {
      IntStream.range(0, 3)
          .forEach(host ->
              servers.add(builder(host, groups).onOpen((name, node) -> first.add(node)).start()));
      RaftAdmin admin = servers.get(0).admin();
      admin.bootstrap();

      // Wait until all groups are placed, plus the built-in group for locks. Read this from the
      // replicas, because a status request would wake all groups.
      await(() -> first.stream().filter(RebalanceTrial::leadsPlacedGroup).count() > groups);
      awaitQuiescence();
      servers.add(builder(3, groups).onOpen(received::put).start());

      long start = System.nanoTime();
      admin.addHost("n3", endpoints.get(3));

      await(() ->
          received.values().stream().filter(RebalanceTrial::hasArrived).count() >= groups * 3L / 4);
      long shareNanos = System.nanoTime() - start;
      admin.awaitReady(PATIENCE);
      return new Result(shareNanos / 1e9, (System.nanoTime() - start) / 1e9);
    } finally {
      servers.forEach(RaftServer::close);
    }
  }

  private RaftServer.Builder builder(int host, int groups) {
    String seeds =
        IntStream.rangeClosed(0, Math.max(2, host))
            .mapToObj(seed -> "n" + seed + "=" + endpoints.get(seed))
            .collect(Collectors.joining(","));
    RaftServer.Builder builder =
        RaftServer.builder("n" + host, directory.resolve("n" + host), seeds);
    IntStream.range(0, groups).forEach(group -> builder.group("g" + group, state -> new Idle()));
    return builder;
  }

  /** Waits until no log has grown for so long that the groups have stopped their heartbeats. */
  private void awaitQuiescence() {
    AtomicLong entries = new AtomicLong();
    AtomicLong changedAt = new AtomicLong();
    await(() -> {
      long sum = first.stream().mapToLong(replica -> replica.status().lastIndex()).sum();
      if (entries.getAndSet(sum) != sum) {
        changedAt.set(System.nanoTime());
      }
      return System.nanoTime() - changedAt.get() > RaftConfig.DEFAULT.quiesceAfterNanos() * 3 / 2;
    });
  }

  private static boolean leadsPlacedGroup(RaftNode<?> replica) {
    NodeStatus status = replica.status();
    return status.isLeader() && !status.membership().priorities().isEmpty();
  }

  private static boolean hasArrived(RaftNode<?> replica) {
    NodeStatus status = replica.status();
    Membership members = status.committedMembership();
    return members.isVoter(status.self()) && members.members().size() == 3;
  }

  private static void await(BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start > PATIENCE.toNanos()) {
        throw new IllegalStateException("the new host hasn't received its share in " + PATIENCE);
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  private static final class Idle implements StateMachine<Bytes> {
    @Override
    public Bytes apply(EntryId id, Bytes command) {
      return command;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
