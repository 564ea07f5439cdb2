package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The groups of a host share its memory limits. */
@Timeout(120)
final class HostMemoryTest {
  private static final int GROUPS = 10;
  private static final int COMMAND_BYTES = 10_000;
  private static final int COMMANDS_IN_BUDGET = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final NodeId SELF = NodeId.of("a");
  private static final RaftConfig CONFIG =
      TestCluster.config()
          .commandBytesMax(COMMAND_BYTES)
          .entryCacheBytesMax(COMMANDS_IN_BUDGET * COMMAND_BYTES)
          .uncommittedBytesMax(COMMANDS_IN_BUDGET * COMMAND_BYTES)
          .quiesceAfter(Duration.ZERO)
          .build();

  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void closeHost() {
    hosts.forEach(RaftHost::close);
  }

  @Test
  void cachesOfAllGroupsShareOneBudget(@TempDir Path dir) {
    List<WeakReference<byte[]>> commands = new ArrayList<>();
    for (RaftNode<Long> group : openGroups(FileLogStore.at(dir, 1 << 20))) {
      for (int i = 0; i < COMMANDS_IN_BUDGET / 2; i++) {
        byte[] command = new byte[COMMAND_BYTES];
        commands.add(new WeakReference<>(command));
        assertThat(group.propose(Bytes.wrap(command)).join()).isInstanceOf(Outcome.Committed.class);
      }
    }
    System.gc();
    assertThat(commands.stream().filter(command -> command.get() != null).count())
        .isBetween(1L, COMMANDS_IN_BUDGET + 1L);
  }

  @Test
  void groupsShareOneLimitForEntriesThatWaitForTheDisk() {
    FaultyLogStore log = new FaultyLogStore(new MemoryLogStore());
    List<RaftNode<Long>> groups = openGroups(log);
    log.stall();
    List<CompletableFuture<Outcome<Long>>> outcomes = new ArrayList<>();
    try {
      for (int i = 0; i < 3 * COMMANDS_IN_BUDGET; i++) {
        RaftNode<Long> group = groups.get(i % GROUPS);
        long before = group.status().lastIndex();
        var outcome = group.propose(Bytes.wrap(new byte[COMMAND_BYTES]));
        outcomes.add(outcome);
        while (!outcome.isDone() && group.status().lastIndex() == before && !Thread.interrupted()) {
          LockSupport.parkNanos(100_000);
        }
      }
    } finally {
      log.resume();
    }
    assertThat(outcomes.stream().map(CompletableFuture::join))
        .filteredOn(outcome -> !(outcome instanceof Outcome.Committed))
        .hasSize(2 * COMMANDS_IN_BUDGET)
        .allMatch(outcome ->
            outcome instanceof Outcome.Rejected<Long> rejected
                && rejected.reason() == RejectReason.OVERLOADED);
    assertThat(groups.get(0).propose(Bytes.utf8("x")).join()).isInstanceOf(Outcome.Committed.class);
  }

  /**
   * A leader must move off a host whose disk is stalled by other groups' writes, although its own group has written nothing since
   * the stall. The group's proposals come from the leader or from a follower.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void groupLeavesAHostWhoseStalledDiskHasABacklogOfOtherGroups(int proposer) {
    MemoryNetwork network = new MemoryNetwork();
    FaultyLogStore log = new FaultyLogStore(new MemoryLogStore());
    List<NodeId> voters = List.of(SELF, NodeId.of("b"), NodeId.of("c"));
    List<RaftNode<Long>> nodes = new ArrayList<>();
    for (NodeId id : voters) {
      RaftHost host = startHost(id, network, id.equals(SELF) ? log : new MemoryLogStore());
      nodes.add(host.bootstrap(voters).openGroup(GroupId.of(GROUPS), new Count(), voters));
    }
    List<RaftNode<Long>> others = openGroups(hosts.get(0));
    await(() -> {
      nodes.forEach(node -> node.transferLeadership(SELF).exceptionally(e -> null).join());
      return nodes.get(0).status().isLeader() && commits(nodes.get(0));
    });
    log.stall();
    try {
      for (RaftNode<Long> other : others) {
        long before = other.status().lastIndex();
        var outcome = other.propose(Bytes.wrap(new byte[COMMAND_BYTES]));
        await(() -> outcome.isDone() || other.status().lastIndex() > before);
      }
      await(() -> {
        Outcome<Long> outcome = nodes.get(proposer).propose(Bytes.utf8("x")).join();
        assertThat(outcome).isNotInstanceOf(Outcome.Unknown.class);
        return !nodes.get(0).status().isLeader();
      });
      await(() -> commits(nodes.get(1)));
    } finally {
      log.resume();
    }
  }

  private static boolean commits(RaftNode<Long> node) {
    return node.propose(Bytes.utf8("x")).join() instanceof Outcome.Committed;
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(deadline - System.nanoTime()).as("the time left").isPositive();
      LockSupport.parkNanos(1_000_000);
    }
  }

  private RaftHost startHost(NodeId id, MemoryNetwork network, LogStore log) {
    RaftHost host =
        RaftHost.builder(id)
            .transport(network.transport(id))
            .logStore(log)
            .snapshotStore(new MemorySnapshotStore())
            .config(CONFIG)
            .start();
    hosts.add(host);
    return host;
  }

  private List<RaftNode<Long>> openGroups(LogStore log) {
    return openGroups(startHost(SELF, new MemoryNetwork(), log).bootstrap(List.of(SELF)));
  }

  private static List<RaftNode<Long>> openGroups(RaftHost host) {
    List<RaftNode<Long>> groups =
        IntStream.range(0, GROUPS)
            .mapToObj(group -> host.openGroup(GroupId.of(group), new Count(), List.of(SELF)))
            .toList();
    for (RaftNode<Long> group : groups) {
      group.awaitLeader(TIMEOUT);
      group.propose(Bytes.utf8("first")).join();
    }
    return groups;
  }

  /** Counts the commands, and keeps none of them. */
  private static final class Count implements StateMachine<Long> {
    private long count;

    @Override
    public Long apply(EntryId id, Bytes command) {
      return ++count;
    }

    @Override
    public Snapshot capture() {
      long captured = count;
      return out -> out.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      count = in.readLong();
    }
  }
}
