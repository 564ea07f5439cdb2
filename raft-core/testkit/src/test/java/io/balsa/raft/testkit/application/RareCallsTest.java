package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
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
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.recipes.ReplicatedLock;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.balsa.raft.testkit.simulator.RegisterMap;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Combinations of calls at which the library has failed under the simulated application. */
@Timeout(60)
final class RareCallsTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final NodeId C = NodeId.of("c");
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final RaftConfig.Builder config =
      RaftConfig.builder().bootstrapQuorum(RaftConfig.BootstrapQuorum.MAJORITY);

  @Test
  void removalWaitsForTheInitialVoterThatTheNewMajorityNeeds() {
    RaftNode<?> a = open(A, new RegisterMap(), A, B, C);
    open(B, new RegisterMap(), A, B, C);
    a.awaitLeader(MINUTE);
    var removal = a.removeMember(B);
    runtime.advance(Duration.ofSeconds(1));
    open(C, new RegisterMap(), A, B, C);
    runtime.advance(MINUTE);
    assertThat(runtime.join(removal)).isInstanceOf(Outcome.Committed.class);
    assertThat(a.status().committedMembership().voters()).containsExactly(A, C);
  }

  @Test
  void voterThatIsBeingRemovedCanBeAdded() {
    Membership joint =
        new Membership(
            new TreeSet<>(List.of(A)),
            new TreeSet<>(List.of(A, B)),
            new TreeSet<>(),
            new TreeSet<>());
    assertThat(MembershipChange.adding(EntryId.ZERO, joint, B, "b").promotable())
        .containsExactly(B);
  }

  @Test
  void closeFailsAChangeThatWaitsForALeader() {
    RaftNode<?> a = open(A, new RegisterMap(), A, B, C);
    var removal = a.removeMember(B);
    runtime.runDueTasks();
    a.close();
    assertThat(removal).isCompletedExceptionally();
  }

  @Test
  void closedGroupFailsRequestsWithoutTheEventLoop() {
    RaftNode<?> a = open(A, new RegisterMap(), A, B, C);

    a.close();

    assertThat(a.removeMember(B)).isCompletedExceptionally();
  }

  @Test
  void takeSnapshotCompletesAfterAnAbandonedTransfer() {
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);
    var unused = sendChunks(a, 0);
    var snapshot = a.takeSnapshot();
    runtime.advance(MINUTE.multipliedBy(2));
    assertThat(snapshot).isCompleted();
  }

  @Test
  void reorderedChunksOfASnapshotNeedNoRetransmission() {
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);

    assertThat(sendChunks(a, 0, 24, 16, 8)).endsWith(32L);
  }

  @Test
  void chunksAreAcceptedWithAnUnlimitedWindow() {
    config.inflightChunksMax(Integer.MAX_VALUE);
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);

    assertThat(sendChunks(a, 0, 8)).endsWith(16L);
  }

  /** Sends chunks of eight bytes, and returns the acknowledged offsets. */
  private List<Long> sendChunks(RaftNode<?> a, long... offsets) {
    List<Long> acknowledged = new ArrayList<>();
    Transport peer = network.transport(B);
    peer.start(
        new Transport.Inbound() {
          @Override
          public void onMessages(NodeId from, List<GroupMessage> messages) {
            for (GroupMessage each : messages) {
              if (each.message() instanceof Message.InstallSnapshotResponse response) {
                acknowledged.add(response.nextOffset());
              }
            }
          }

          @Override
          public void onPeerUnreachable(NodeId node) {}
        });
    SnapshotMeta meta =
        new SnapshotMeta(
            new EntryId(1, 1), new MembershipEntry(EntryId.ZERO, a.status().membership()));
    for (long offset : offsets) {
      Message chunk =
          new Message.InstallSnapshotRequest(
              a.status().term(), meta, 1, offset, Bytes.ofLong(1), false);
      peer.send(A, List.of(new GroupMessage(GroupId.DEFAULT, chunk)));
    }
    runtime.runDueTasks();
    return acknowledged;
  }

  @Test
  void localReadOfAQuiescentGroupTimesOut() {
    StateMachine<Long> full =
        new StateMachine<>() {
          @Override
          public Long apply(EntryId id, Bytes command) {
            throw new StorageException.Retryable("the disk was filled by the test");
          }

          @Override
          public Snapshot capture() {
            return sink -> {};
          }

          @Override
          public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
        };
    RaftNode<?> a = open(A, full, A);
    a.awaitLeader(MINUTE);
    var unused = a.propose(Bytes.ofLong(1));
    runtime.advance(MINUTE);
    var read = a.query(ReadMode.LOCAL, () -> true);
    runtime.advance(MINUTE);
    assertThat(read).isCompletedExceptionally();
  }

  @Test
  void objectsWorkAgainAfterARemovalDuringTheirStart() {
    ReplicatedObjects others = new ReplicatedObjects();
    var unused = others.addLock("lock");
    RaftNode<?> a = open(A, others, A);
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedLock lock = objects.addLock("lock");
    var b = open(B, objects, A);
    runtime.join(a.addMember(B, "b"));
    runtime.advance(MINUTE);
    // As a learner, it can be removed while it is cut off.
    runtime.join(
        a.changeMembership(
            new MembershipChange(
                Optional.empty(), new TreeSet<>(List.of(A)), new TreeSet<>(List.of(B)), true)));
    runtime.advance(MINUTE);
    b.setMetrics(
        new RaftMetrics() {
          @Override
          public void onCommitted(long nanos) {
            network.isolate(B);
          }
        });
    var connected = objects.connect(b);
    runtime.runDueTasks();
    b.setMetrics(new RaftMetrics() {});
    runtime.join(a.removeMember(B));
    runtime.advance(MINUTE);
    network.heal();
    runtime.advance(MINUTE);
    assertThat(connected).isCompletedExceptionally();
    runtime.join(a.addMember(B, "b"));
    runtime.advance(MINUTE);
    assertThat(runtime.join(lock.acquire()).token()).isOne();
  }

  private <R> RaftNode<R> open(NodeId self, StateMachine<R> machine, NodeId... voters) {
    return RaftHost.builder(self)
        .runtime(runtime)
        .config(config.build())
        .transport(network.transport(self))
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .start()
        .openGroup(GroupId.DEFAULT, machine, List.of(voters));
  }
}
