package io.balsa.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.disk.FaultyDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The real driver on one thread. A step that blocks would hang these tests. */
@Timeout(60)
final class VirtualTimeTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final NodeId C = NodeId.of("c");
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final int BYTES_PER_SECOND = 1_000;
  private static final int HOUR_OF_BYTES = 3_600 * BYTES_PER_SECOND;
  private static final RaftConfig CONFIG =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(70)) // Other timers expire between two heartbeats.
          .keepEntries(1)
          .snapshotChunkBytes(100)
          .snapshotBytesPerSecond(BYTES_PER_SECOND)
          .build();

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Map<NodeId, RaftHost> hosts = new TreeMap<>();
  private final List<Message> sent = new ArrayList<>();

  /** Records the messages that a host sends. */
  private record Tapped(Transport transport, List<Message> sent) implements Transport {
    @Override
    public void start(Inbound inbound) {
      transport.start(inbound);
    }

    @Override
    public void setEndpoint(NodeId peer, String endpoint) {
      transport.setEndpoint(peer, endpoint);
    }

    @Override
    public void send(NodeId to, List<GroupMessage> messages) {
      messages.forEach(each -> sent.add(each.message()));
      transport.send(to, messages);
    }

    @Override
    public void close() {
      transport.close();
    }
  }

  /** Counts commands. Its snapshots have the given size. */
  private static class Machine implements StateMachine<Integer> {
    final int bytes;
    int applied;
    int room = Integer.MAX_VALUE;
    int restoredBytes = -1;

    Machine(int bytes) {
      this.bytes = bytes;
    }

    @Override
    public Integer apply(EntryId id, Bytes command) {
      if (applied == room) {
        throw new StorageException.Retryable("the disk was filled by the test");
      }
      return ++applied;
    }

    @Override
    public Snapshot capture() {
      return sink -> sink.write(new byte[bytes]);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      restoredBytes = in.readAllBytes().length;
    }
  }

  /** A durable state machine. Each transfer captures a new snapshot of it, which can only be read as a stream. */
  private static final class Streamed extends Machine implements DurableStateMachine<Integer> {
    int openCaptures;
    int flushes;
    boolean isBroken;
    private EntryId last = EntryId.ZERO;

    Streamed(int bytes) {
      super(bytes);
    }

    @Override
    public Integer apply(EntryId id, Bytes command) {
      last = id;
      if (isBroken) {
        throw new IllegalStateException("thrown by the test");
      }
      return super.apply(id, command);
    }

    @Override
    public EntryId lastApplied() {
      return last;
    }

    @Override
    public EntryId flush() {
      if (applied == room) {
        throw new StorageException.Retryable("the disk was filled by the test");
      }
      flushes++;
      return last;
    }

    @Override
    public Snapshot capture() {
      openCaptures++;
      return new Snapshot() {
        @Override
        public void writeTo(DataOutputStream sink) {
          throw new AssertionError("would occupy a thread");
        }

        @Override
        public Optional<InputStream> open() {
          return Optional.of(new ByteArrayInputStream(new byte[bytes]));
        }

        @Override
        public void close() {
          openCaptures--;
        }
      };
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void createdNodeDoesNothingUntilItIsStarted() {
    RaftNode<Integer> before = host(A).openGroup(GroupId.of(0), new Machine(0), List.of(A));
    commit(before, 3);
    before.close();
    Machine machine = new Machine(0);
    RaftNode<Integer> node = host(A).createGroup(GroupId.of(0), machine, Membership.NONE);
    runtime.advance(MINUTE);
    assertThat(machine.applied).isZero();
    assertThat(node.status().lastIndex()).isGreaterThan(3);
    assertThat(node.propose(Bytes.ofLong(1)))
        .isCompletedWithValue(new Outcome.Rejected<>(RejectReason.NO_LEADER, Optional.empty()));
    assertThatThrownBy(() -> runtime.join(node.readBarrier()))
        .hasCauseInstanceOf(ReadFailedException.class);
    assertThatThrownBy(() -> runtime.join(node.transferLeadership(B)))
        .hasCauseInstanceOf(IllegalStateException.class);

    node.start();
    commit(node, 1);
    assertThat(machine.applied).isEqualTo(4);
  }

  @Test
  void closedNodeDoesNotStart() {
    RaftNode<Integer> node =
        host(A).createGroup(GroupId.of(0), new Machine(0), Membership.ofVoters(List.of(A)));
    node.close();
    node.start();
    runtime.advance(MINUTE);
    assertThat(node.status().leader()).isEmpty();
    assertThatThrownBy(() -> runtime.join(node.propose(Bytes.ofLong(1))))
        .hasCauseInstanceOf(NodeStoppedException.class);
  }

  @Test
  void slowTransfersDelayNeitherLocalSnapshotsNorTransfersToOtherHosts() {
    for (int group = 1; group <= 10; group++) {
      move(compacted(group, new Machine(HOUR_OF_BYTES)), B);
    }
    runtime.advance(Duration.ofSeconds(5));

    long start = runtime.nanoTime();
    Machine small = move(compacted(0, new Machine(8)), C);
    assertThat(runtime.runUntil(() -> small.restoredBytes == 8, MINUTE)).isTrue();
    assertThat(Duration.ofNanos(runtime.nanoTime() - start)).isLessThan(Duration.ofSeconds(10));
  }

  @Test
  void allWaitingTransfersCompleteWithinTheRateLimit() {
    List<Integer> sizes =
        List.of(0, 1, 99, 100, 101, 400, 4_000, 4_000, 4_000, 4_000, 4_000, 4_001);
    List<RaftNode<Integer>> nodes =
        IntStream.range(0, sizes.size())
            .mapToObj(i -> compacted(i, new Streamed(sizes.get(i))))
            .toList();
    long start = runtime.nanoTime();
    List<Machine> copies = nodes.stream().map(node -> move(node, B)).toList();
    assertThat(
            runtime.runUntil(
                () -> copies.stream().allMatch(copy -> copy.restoredBytes >= 0), MINUTE))
        .isTrue();
    assertThat(copies).extracting(copy -> copy.restoredBytes).isEqualTo(sizes);
    assertThat(Duration.ofNanos(runtime.nanoTime() - start).toSeconds()).isBetween(24L, 30L);
  }

  @Test
  void closeEndsATransferThatWaitsForTheRateLimit() {
    Streamed machine = new Streamed(HOUR_OF_BYTES);
    RaftNode<Integer> node = compacted(0, machine);
    move(node, B);
    runtime.advance(MINUTE);
    assertThat(machine.openCaptures).isOne();
    long start = runtime.nanoTime();
    node.close();
    assertThat(machine.openCaptures).isZero();
    assertThat(runtime.nanoTime()).isEqualTo(start);
  }

  @Test
  void transferToASilentPeerReleasesItsCapture() {
    Streamed machine = new Streamed(HOUR_OF_BYTES);
    move(compacted(0, machine), B);
    runtime.advance(MINUTE);
    assertThat(machine.openCaptures).isOne();
    network.isolate(B);
    runtime.advance(MINUTE.multipliedBy(6));
    assertThat(machine.openCaptures).isZero();
  }

  @Test
  void noQuerySeesABatchThatWaitsForDiskSpace() {
    Machine machine = new Machine(0);
    RaftNode<Integer> node = compacted(0, machine);
    machine.room = machine.applied + 1;
    var proposals = IntStream.range(0, 3).mapToObj(i -> node.propose(Bytes.ofLong(i))).toList();
    runtime.runDueTasks();
    CompletableFuture<Integer> query = node.query(ReadMode.LOCAL, () -> machine.applied);
    runtime.advance(Duration.ofMillis(500));
    assertThat(query).isNotDone();
    machine.room = Integer.MAX_VALUE;
    assertThat(runtime.join(query)).isEqualTo(13);
    assertThat(proposals).allMatch(each -> runtime.join(each) instanceof Outcome.Committed);
  }

  @Test
  void flushThatWaitsForDiskSpaceDoesNotPersistAFailedStateMachine() {
    Streamed machine = new Streamed(0);
    RaftNode<Integer> node = host(A).openGroup(GroupId.of(0), machine, List.of(A));
    commit(node, 1);
    machine.room = machine.applied;
    var snapshot = node.takeSnapshot();
    runtime.runDueTasks();
    machine.room = Integer.MAX_VALUE;
    machine.isBroken = true;
    var _ = node.propose(Bytes.ofLong(1));
    runtime.advance(MINUTE);
    assertThat(snapshot).isCompletedExceptionally();
    assertThat(machine.flushes).isZero();
  }

  @Test
  void diskErrorWhileDiscardingAPartialSnapshotStopsTheNode() {
    FaultyDisk disk = new FaultyDisk(new MemoryDisk());
    RaftNode<Integer> receiver =
        host(B, FileSnapshotStore.on(disk, Path.of("/snapshots")))
            .openGroup(GroupId.of(0), new Machine(0), List.of(A));
    runtime.join(compacted(0, new Machine(HOUR_OF_BYTES)).addMember(B, "b"));
    runtime.advance(Duration.ofSeconds(10));
    network.isolate(B);
    runtime.advance(Duration.ofSeconds(1));

    disk.failAt(disk.calls() + 1, FaultyDisk.Fault.BROKEN, false);
    runtime.advance(MINUTE.multipliedBy(2));

    assertThat(receiver.stopped()).isCompletedExceptionally();
  }

  @Test
  void idleTimeBeforeACommitHintDoesNotCountAsWriting() {
    RaftNode<Integer> node = compacted(1, new Machine(0));
    move(node, B);

    commit(node, 1);
    sent.clear();

    runtime.advance(Duration.ofSeconds(3));

    assertThat(sent)
        .filteredOn(Message.HeartbeatResponse.class::isInstance)
        .map(response -> ((Message.HeartbeatResponse) response).writeNanos())
        .isNotEmpty()
        .allMatch(nanos -> nanos < Duration.ofMillis(1).toNanos());
  }

  /** The only voter has a quorum without any peer, so silence alone would never wake it. */
  @Test
  void quiescentOnlyVoterRefillsALearnerThatHasLostItsDisk() {
    RaftNode<Integer> node = compacted(0, new Machine(0));
    host(B).openGroup(GroupId.of(0), new Machine(0), Membership.NONE);
    var addition =
        new MembershipChange(
            Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), true);
    runtime.join(node.changeMembership(addition.withEndpoints(Map.of(B, "b"))));
    runtime.advance(MINUTE);
    sent.clear();
    runtime.advance(MINUTE);
    assertThat(sent).noneMatch(Message.HeartbeatRequest.class::isInstance);

    Objects.requireNonNull(hosts.remove(B)).close();
    RaftNode<Integer> learner = host(B).openGroup(GroupId.of(0), new Machine(0), Membership.NONE);
    runtime.advance(MINUTE);

    assertThat(learner.status().lastIndex()).isEqualTo(node.status().lastIndex());
  }

  /** The leader's host has had no heartbeat from the former process, so it can't tell that the new one is another. */
  @Test
  void learnerThatLosesItsDiskJustAsTheGroupBecomesQuiescentIsRefilled() {
    RaftNode<Integer> node = compacted(0, new Machine(0));
    host(B).openGroup(GroupId.of(0), new Machine(0), Membership.NONE);
    var addition =
        new MembershipChange(
            Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), true);
    runtime.join(node.changeMembership(addition.withEndpoints(Map.of(B, "b"))));
    while (sent.stream()
        .noneMatch(each -> each instanceof Message.HeartbeatResponse it && it.quiescent())) {
      runtime.advance(Duration.ofMillis(10));
    }

    Objects.requireNonNull(hosts.remove(B)).close();
    RaftNode<Integer> learner = host(B).openGroup(GroupId.of(0), new Machine(0), Membership.NONE);
    runtime.advance(MINUTE);

    assertThat(learner.status().lastIndex()).isEqualTo(node.status().lastIndex());
  }

  private RaftHost host(NodeId id) {
    return host(id, new MemorySnapshotStore());
  }

  private RaftHost host(NodeId id, SnapshotStore snapshots) {
    RaftHost host =
        hosts.computeIfAbsent(
            id,
            self ->
                RaftHost.builder(self)
                    .runtime(runtime)
                    .config(CONFIG)
                    .transport(new Tapped(network.transport(self), sent))
                    .logStore(new MemoryLogStore())
                    .snapshotStore(snapshots)
                    .start());
    return id.equals(A) ? host.bootstrap(List.of(A)) : host;
  }

  private void commit(RaftNode<Integer> node, int commands) {
    node.awaitLeader(MINUTE);
    for (int i = 0; i < commands; i++) {
      assertThat(runtime.join(node.propose(Bytes.ofLong(i)))).isInstanceOf(Outcome.Committed.class);
    }
  }

  /** Opens a group on the first host, and replaces its first ten commands by a snapshot. */
  private RaftNode<Integer> compacted(int group, Machine machine) {
    RaftNode<Integer> node = host(A).openGroup(GroupId.of(group), machine, List.of(A));
    commit(node, 10);
    runtime.join(node.takeSnapshot());
    runtime.runDueTasks();
    return node;
  }

  private Machine move(RaftNode<Integer> node, NodeId to) {
    Machine copy = new Machine(0);
    host(to).openGroup(node.status().group(), copy, List.of(A));
    assertThat(runtime.join(node.addMember(to, to.toString())))
        .isInstanceOf(Outcome.Committed.class);
    return copy;
  }
}
