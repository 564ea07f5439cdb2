package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Directories that are lost, exchanged, or left from another installation. */
final class ClusterIdentityTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");
  private static final List<NodeId> ALL = List.of(N1, N2, N3);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Map<NodeId, Running> running = new TreeMap<>();
  private final RaftConfig.Builder config = RaftConfig.builder().refillEmptyDirectory(true);

  private record Running(RaftHost host, RaftNode<Long> node, MemoryLogStore log) {}

  @Test
  void initialVotersWaitForTheBootstrap() {
    ALL.forEach(id -> start(id, new MemoryLogStore(), ALL));
    assertThatThrownBy(() -> node(N1).awaitLeader(MINUTE))
        .hasMessageContaining("isn't bootstrapped");

    node(N2).bootstrap();
    add(N1, 1);
    assertThat(ALL.stream().map(id -> node(id).identity().cluster()).distinct())
        .singleElement()
        .isNotEqualTo(0L);
    assertThat(ALL.stream().map(id -> node(id).identity().directory())).doesNotHaveDuplicates();
  }

  @Test
  void firstNodeOfAGrownGroupRejoinsAfterItHasLostItsDisk() {
    ALL.forEach(id -> start(id, new MemoryLogStore(), List.of(N1)));
    node(N1).bootstrap();
    add(N1, 1000);
    for (NodeId id : List.of(N2, N3)) {
      runtime.join(node(N1).addMember(id, id.value()));
      await(() -> node(N1).status().committedMembership().directories().containsKey(id));
    }

    stop(N1);
    start(N1, new MemoryLogStore(), List.of(N1));
    assertThat(add(N1, 5)).isEqualTo(add(N2, 0));
    awaitVoting(N1);
  }

  @Test
  void twoLostDisksCannotStartAgainWithAVoterThatMissedAllElections() {
    ALL.forEach(id -> start(id, new MemoryLogStore(), ALL).bootstrap());
    runtime.join(host(N3).cluster());
    assertThat(node(N3).status().term()).isZero();
    MemoryLogStore late = stop(N3);
    add(N1, 1000);
    stop(N1);
    stop(N2);

    start(N3, late, ALL);
    List.of(N1, N2).forEach(id -> start(id, new MemoryLogStore(), ALL).bootstrap());
    assertThatThrownBy(() -> node(N3).awaitLeader(MINUTE)).hasMessageContaining("no leader");
    assertThat(node(N1).identity().cluster()).isEqualTo(node(N3).identity().cluster());
  }

  @Test
  void directoryOfAnEarlierInstallationChangesNothing() {
    startCluster();
    for (int i = 0; i < 20; i++) {
      add(N3, 1);
    }
    stop(N1);
    stop(N2);
    MemoryLogStore earlier = stop(N3);
    startCluster();
    long sum = add(N1, 1000);
    stop(N3);

    NodeStatus before = start(N3, earlier, ALL).status();
    assertThatThrownBy(() -> node(N3).awaitLeader(MINUTE)).hasMessageContaining("no leader");
    assertThat(node(N3).status().lastIndex()).isEqualTo(before.lastIndex());
    assertThat(node(N3).status().term()).isEqualTo(before.term());
    assertThat(add(N1, 0)).isEqualTo(sum);
  }

  /** For example, a volume wasn't mounted for a while, so that the node used the directory beneath it. */
  @Test
  void replacedDirectoryCannotElectALeaderThatLacksCommands() {
    startCluster();
    MemoryLogStore replaced = stop(N3);
    start(N3, new MemoryLogStore(), ALL);
    awaitVoting(N3);
    add(N1, 0);
    MemoryLogStore behind = stop(N1);
    long sum = add(N2, 1000);
    MemoryLogStore complete = stop(N2);
    stop(N3);

    start(N1, behind, ALL);
    start(N3, replaced, ALL);
    assertThatThrownBy(() -> node(N1).awaitLeader(MINUTE)).hasMessageContaining("no leader");
    start(N2, complete, ALL);
    awaitVoting(N3);
    assertThat(add(N3, 0)).isEqualTo(sum);
  }

  @Test
  void hostThatMissedTheBootstrapOfAMajorityJoinsLater() {
    config.bootstrapQuorum(BootstrapQuorum.MAJORITY);
    List.of(N1, N2).forEach(id -> start(id, new MemoryLogStore(), ALL).bootstrap());
    long sum = add(N1, 1000);
    start(N3, new MemoryLogStore(), ALL).bootstrap();
    awaitVoting(N3);
    assertThat(add(N3, 0)).isEqualTo(sum);
  }

  /** Shows a known risk of bootstrapping by a majority, which {@code guarantees.md} lists. */
  @Test
  void blankMajorityThatReachesNoMemberBootstrapsASeparateCluster() {
    config.bootstrapQuorum(BootstrapQuorum.MAJORITY);
    List.of(N1, N2).forEach(id -> start(id, new MemoryLogStore(), ALL).bootstrap());
    add(N1, 1000);
    MemoryLogStore first = stop(N1);
    stop(N2);

    List.of(N2, N3).forEach(id -> start(id, new MemoryLogStore(), ALL).bootstrap());
    assertThat(add(N2, 1)).isEqualTo(1);
    start(N1, first, ALL);
    assertThatThrownBy(() -> node(N1).awaitLeader(MINUTE)).hasMessageContaining("no leader");
    assertThat(node(N1).identity().cluster()).isNotEqualTo(node(N2).identity().cluster());
  }

  @Test
  void bootstrapWithAMisspelledHostCanBeCorrected() {
    ALL.forEach(id -> start(id, new MemoryLogStore(), ALL));
    host(N1).bootstrap(List.of(N1, N2, NodeId.of("n33")));
    await(() -> node(N2).status().missingVoters().equals(Set.of(NodeId.of("n33"))));
    host(N1).bootstrap(ALL);
    add(N3, 1);
  }

  private void startCluster() {
    ALL.forEach(id -> start(id, new MemoryLogStore(), ALL));
    node(N1).bootstrap();
    ALL.forEach(id -> add(id, 0));
  }

  private RaftNode<Long> start(NodeId id, MemoryLogStore log, List<NodeId> initialVoters) {
    RaftHost host =
        RaftHost.builder(id)
            .runtime(runtime)
            .config(config.build())
            .transport(network.transport(id))
            .logStore(log)
            .snapshotStore(new MemorySnapshotStore())
            .start();
    running.put(
        id, new Running(host, host.openGroup(GroupId.DEFAULT, new Sum(), initialVoters), log));
    return node(id);
  }

  /** Stops the node, and returns its log store for a restart. */
  private MemoryLogStore stop(NodeId id) {
    Running stopped = Objects.requireNonNull(running.remove(id));
    stopped.host().close();
    return stopped.log().reopen();
  }

  private RaftHost host(NodeId id) {
    return Objects.requireNonNull(running.get(id)).host();
  }

  private RaftNode<Long> node(NodeId id) {
    return Objects.requireNonNull(running.get(id)).node();
  }

  /** Adds the amount at least once, and returns the sum. */
  private long add(NodeId id, long amount) {
    for (int attempt = 0; attempt < 100; attempt++) {
      if (runtime.join(node(id).propose(Bytes.ofLong(amount)))
          instanceof Outcome.Committed<Long> committed) {
        return committed.result();
      }
      runtime.advance(Duration.ofMillis(300));
    }
    throw new AssertionError("no commit: " + node(id).status());
  }

  private void awaitVoting(NodeId id) {
    await(() ->
        Objects.equals(
            node(id).status().committedMembership().directories().get(id),
            node(id).identity().directory()));
  }

  private void await(BooleanSupplier condition) {
    assertThat(runtime.runUntil(condition, MINUTE)).isTrue();
  }

  private static final class Sum implements StateMachine<Long> {
    private long sum;

    @Override
    public Long apply(EntryId id, Bytes command) {
      sum += command.getLong(0);
      return sum;
    }

    @Override
    public Snapshot capture() {
      long captured = sum;
      return out -> out.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      sum = in.readLong();
    }
  }
}
