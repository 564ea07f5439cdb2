package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes learn the addresses of new members from the log. */
@Timeout(60)
@Tag("slow")
final class MemberEndpointTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final NodeId C = NodeId.of("c");
  private static final NodeId D = NodeId.of("d");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Map<NodeId, MemoryLogStore> logs = new HashMap<>();
  private final Map<NodeId, RaftNode<Integer>> nodes = new HashMap<>();

  /** Returns the size of each command. */
  private static final class Sizes implements StateMachine<Integer> {
    @Override
    public Integer apply(EntryId id, Bytes command) {
      return command.size();
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  @AfterEach
  void stopAll() {
    nodes.values().forEach(RaftNode::close);
  }

  /** The founders' configuration never mentions the new member, which first knows only one founder. */
  @Test
  void foundersFindNewMemberAfterRestartOfAllNodes() throws Exception {
    Map<NodeId, InetSocketAddress> all = FreePorts.forNodes(A, B, C, D);
    Map<NodeId, InetSocketAddress> founders = new HashMap<>(all);
    founders.remove(D);
    founders.keySet().forEach(id -> start(id, founders));
    Map<NodeId, InetSocketAddress> known = new HashMap<>(all);
    known.keySet().retainAll(Set.of(D, node(A).awaitLeader(TIMEOUT).equals(A) ? B : A));
    start(D, known);
    addAsVoter(D, Objects.requireNonNull(all.get(D)));

    nodes.values().forEach(RaftNode::close);
    nodes.clear();
    // A majority of the four members needs the new one.
    start(A, founders);
    start(B, founders);
    start(D, all);
    nodes.values().forEach(node -> node.awaitLeader(TIMEOUT));
    await(() -> node(A).propose(Bytes.EMPTY).join() instanceof Outcome.Committed);
  }

  /** The restarted member receives the log only from the leader, whose address it can't know from its own log. */
  @Test
  void restartedMemberFindsLeaderThatWasAddedInTheMeantime() throws Exception {
    Map<NodeId, InetSocketAddress> all = FreePorts.forNodes(A, B, C, D);
    Map<NodeId, InetSocketAddress> founders = new HashMap<>(all);
    founders.remove(D);
    founders.keySet().forEach(id -> start(id, founders));
    node(C).awaitLeader(TIMEOUT);
    Objects.requireNonNull(nodes.remove(C)).close();
    start(D, all);
    addAsVoter(D, Objects.requireNonNull(all.get(D)));
    await(() -> {
      NodeId leader = node(A).awaitLeader(TIMEOUT);
      return leader.equals(D)
          || node(leader).transferLeadership(D).handle((done, e) -> e == null).join();
    });

    start(C, founders);
    await(() -> node(C).status().membership().contains(D));
    assertThat(node(C).status().leader()).contains(D);
  }

  /** The restarted members don't know the address of the removed one. They can only refuse its connections. */
  @Test
  void removedMemberLearnsOfItsRemovalFromMembersThatForgotIt() throws Exception {
    Map<NodeId, InetSocketAddress> all = FreePorts.forNodes(A, B, C, D);
    Map<NodeId, InetSocketAddress> founders = new HashMap<>(all);
    founders.remove(D);
    founders.keySet().forEach(id -> start(id, founders));
    start(D, all);
    addAsVoter(D, Objects.requireNonNull(all.get(D)));
    Objects.requireNonNull(nodes.remove(D)).close();
    await(() -> !node(A).status().membership().contains(D) || isCommitted(node(A).removeMember(D)));
    nodes.values().forEach(RaftNode::close);
    nodes.clear();
    founders.keySet().forEach(id -> start(id, founders));

    start(D, all);
    await(() -> node(D).status().participation() == Participation.REMOVED);
  }

  /** The restarted member knows only the old endpoint of the leader, so the leader must tell it the new one. */
  @Test
  void restartedMemberFindsLeaderThatMovedInTheMeantime() throws Exception {
    Map<NodeId, InetSocketAddress> free = FreePorts.forNodes(A, B, C, D);
    Map<NodeId, InetSocketAddress> before = new HashMap<>(free);
    InetSocketAddress moved = Objects.requireNonNull(before.remove(D));
    before.keySet().forEach(id -> start(id, before));
    await(() -> isCommitted(node(C).propose(Bytes.EMPTY)));
    Objects.requireNonNull(nodes.remove(C)).close();
    await(() -> isCommitted(node(A).addMember(A, "127.0.0.1:" + moved.getPort())));
    nodes.values().forEach(RaftNode::close);
    nodes.clear();
    Map<NodeId, InetSocketAddress> after = new HashMap<>(before);
    after.put(A, moved);

    start(A, after);
    start(C, before);
    await(() -> isCommitted(node(C).propose(Bytes.EMPTY)));
  }

  private static boolean isCommitted(CompletableFuture<? extends Outcome<?>> change) {
    return change.join() instanceof Outcome.Committed;
  }

  private RaftNode<Integer> node(NodeId id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private void start(NodeId self, Map<NodeId, InetSocketAddress> addresses) {
    MemoryLogStore before = logs.get(self);
    MemoryLogStore log = before == null ? new MemoryLogStore() : before.reopen();
    logs.put(self, log);
    nodes.put(
        self,
        RaftNode.builder(self, new Sizes())
            .initialVoters(self.equals(D) ? List.of() : List.of(A, B, C))
            .transport(NettyTransport.between(self, addresses))
            .logStore(log)
            .snapshotStore(new MemorySnapshotStore())
            .config(
                RaftConfig.builder()
                    .electionTimeout(Duration.ofMillis(400))
                    .heartbeatInterval(Duration.ofMillis(40))
                    .build())
            .start());
    if (self.equals(A)) {
      node(A).bootstrap();
    }
  }

  private void addAsVoter(NodeId added, InetSocketAddress address) {
    TreeSet<NodeId> learners = new TreeSet<>(List.of(added));
    MembershipChange change =
        new MembershipChange(
                Optional.empty(), new TreeSet<>(List.of(A, B, C)), learners, learners, true)
            .withEndpoints(Map.of(added, "127.0.0.1:" + address.getPort()));
    await(() ->
        node(A).status().membership().contains(added)
            || node(A).changeMembership(change).join() instanceof Outcome.Committed);
    await(() ->
        nodes.values().stream()
            .map(node -> node.status().membership())
            .allMatch(now -> now.voters().contains(added) && !now.isJoint()));
  }

  private interface Condition {
    boolean holds();
  }

  private static void await(Condition condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.holds()) {
      assertThat(System.nanoTime()).isLessThan(deadline);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1:2380, 10.0.0.1, 2380",
    "n4.example.com:1, n4.example.com, 1",
    "https://n4:2380, n4, 2380",
    "[::1]:65535, ::1, 65535"
  })
  void endpointIsHostAndPort(String endpoint, String host, int port) {
    assertThat(Endpoint.parse(endpoint)).isEqualTo(InetSocketAddress.createUnresolved(host, port));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", "host:", "host:0", "host:65536", "::1:80", "ftp://host:80"})
  void otherEndpointsAreRejected(String endpoint) {
    assertThatThrownBy(() -> Endpoint.parse(endpoint))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("host:port");
  }
}
