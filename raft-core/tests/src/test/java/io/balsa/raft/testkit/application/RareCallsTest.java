package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.balsa.raft.testkit.simulator.RegisterMap;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    var _ = sendChunks(a, 0);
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
  void chunksBeyondTheWindowAreDropped() {
    config.inflightBytesMax(16);
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);

    assertThat(sendChunks(a, 0, 24, 16, 8)).endsWith(24L);
  }

  @Test
  void chunksAreAcceptedWithAnUnlimitedWindow() {
    config.inflightBytesMax(Long.MAX_VALUE);
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);

    assertThat(sendChunks(a, 0, 8)).endsWith(16L);
  }

  @Test
  void repeatedChunksOfAFormerLeaderDoNotKeepTheNewLeaderWaiting() {
    config.electionTimeout(Duration.ofSeconds(1));
    RaftNode<?> a = open(A, new RegisterMap(), A, B, C);
    RaftNode<?> b = open(B, new RegisterMap(), A, B, C);
    a.awaitLeader(MINUTE);
    runtime.advance(MINUTE);
    b.close();
    long term = a.status().term() + 1;
    Peer former = new Peer(NodeId.of("former"), a);
    Peer leader = new Peer(C, a);
    former.send(probe(term));
    for (int second = 0; second < 13; second++) {
      former.send(chunk(a, term, 1, 100, 0));
      leader.send(probe(term + 1));
      runtime.advance(Duration.ofSeconds(1));
    }

    assertThat(
            leader
                .received(Message.AppendRejected.class)
                .map(Message.AppendRejected::incomingSnapshotIndex))
        .startsWith(100L)
        .endsWith(0L);
  }

  @ParameterizedTest
  @ValueSource(longs = {7, 8})
  void leaderThatHasLostItsDiskMayReuseTheIdsOfItsTransfers(long oldId) {
    RaftNode<?> a = open(A, new RegisterMap(), A);
    a.awaitLeader(MINUTE);
    long term = a.status().term() + 1;
    Peer leader = new Peer(B, a);
    leader.send(probe(term));
    leader.send(chunk(a, term, oldId, 100, 0), chunk(a, term, oldId, 100, 8));

    leader.send(probe(term + 1));
    leader.send(chunk(a, term + 1, 7, 200, 0));

    assertThat(leader.received(Message.InstallSnapshotResponse.class))
        .endsWith(
            new Message.InstallSnapshotResponse(
                term + 1, 7, 8, Bytes.EMPTY, RaftConfig.DEFAULT.inflightBytesMax()));
  }

  @Test
  void snapshotThatIsContradictedWhileItIsStoredStopsOnlyItsGroup() {
    RaftHost host = new TestHost("a", runtime, network).host;
    RaftNode<?> a = host.openGroup(GroupId.DEFAULT, new RegisterMap(), List.of(A)).bootstrap();
    RaftNode<?> other = host.openGroup(GroupId.of(2), new RegisterMap(), List.of(A));
    a.awaitLeader(MINUTE);
    runtime.advance(MINUTE);
    EntryId last = new EntryId(a.status().lastTerm(), a.status().lastIndex());
    EntryId ofSnapshot = new EntryId(last.term() + 1, last.index() + 1);
    EntryId committed = new EntryId(last.term() + 2, last.index() + 1);
    SnapshotMeta meta =
        new SnapshotMeta(ofSnapshot, new MembershipEntry(EntryId.ZERO, a.status().membership()));
    Peer leader = new Peer(B, a);
    leader.send(probe(ofSnapshot.term()));

    leader.send(
        new Message.InstallSnapshotRequest(
            ofSnapshot.term(), meta, 1, 0, Bytes.ofLong(1), true, 0, 0),
        new Message.AppendRequest(
            committed.term(), last, 0, List.of(Entry.noop(committed)), committed.index()));
    runtime.advance(MINUTE);

    assertThat(a.stopped()).isCompletedExceptionally();
    assertThatThrownBy(a.stopped()::join)
        .hasRootCauseInstanceOf(DataCorruptionException.Outvoted.class)
        .hasMessageContaining("the snapshot that it has stored");
    assertThat(other.stopped()).isNotDone();
  }

  @Test
  void stoppedHostReportsItsEndInsteadOfAClosedLog() {
    RaftHost host =
        RaftHost.builder(A)
            .runtime(runtime)
            .transport(network.transport(A))
            .logStore(FileLogStore.on(new MemoryDisk(), Path.of("/log"), 4096))
            .snapshotStore(new MemorySnapshotStore())
            .start();

    host.close();

    assertThatThrownBy(() -> host.openGroup(GroupId.DEFAULT, new RegisterMap(), List.of(A)))
        .isInstanceOf(NodeStoppedException.class);
  }

  /** Returns an append that lies beyond the receiver's log. */
  private static Message probe(long term) {
    return new Message.AppendRequest(term, new EntryId(1, 100), 0, List.of(), 0);
  }

  private static Message chunk(RaftNode<?> a, long term, long id, long lastIndex, long offset) {
    SnapshotMeta meta =
        new SnapshotMeta(
            new EntryId(1, lastIndex), new MembershipEntry(EntryId.ZERO, a.status().membership()));
    return new Message.InstallSnapshotRequest(term, meta, id, offset, Bytes.ofLong(1), false, 0, 0);
  }

  /** Sends chunks of eight bytes, and returns the acknowledged offsets. */
  private List<Long> sendChunks(RaftNode<?> a, long... offsets) {
    Peer peer = new Peer(B, a);
    peer.send(chunk(a, a.status().term(), 1, 1, offsets[0])); // A sender waits after this one.
    peer.send(
        LongStream.of(offsets)
            .skip(1)
            .mapToObj(offset -> chunk(a, a.status().term(), 1, 1, offset))
            .toArray(Message[]::new));
    return peer.received(Message.InstallSnapshotResponse.class)
        .map(Message.InstallSnapshotResponse::nextOffset)
        .toList();
  }

  /** A node that sends the test's messages to {@link #A}. */
  private final class Peer implements Transport.Inbound {
    private final List<GroupMessage> inbox = new ArrayList<>();
    private final Transport transport;
    private final long cluster;

    Peer(NodeId id, RaftNode<?> a) {
      cluster = a.identity().cluster();
      transport = network.transport(id);
      transport.start(this);
    }

    void send(Message... messages) {
      for (Message message : messages) {
        transport.send(
            A, List.of(new GroupMessage(GroupId.DEFAULT, message, new HostIdentity(cluster, 1))));
      }
      runtime.runDueTasks();
    }

    <T> Stream<T> received(Class<T> type) {
      return inbox.stream().map(GroupMessage::message).filter(type::isInstance).map(type::cast);
    }

    @Override
    public void onMessages(NodeId from, List<GroupMessage> messages) {
      inbox.addAll(messages);
    }

    @Override
    public void onPeerUnreachable(NodeId node) {}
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
    var _ = a.propose(Bytes.ofLong(1));
    runtime.advance(MINUTE);
    var read = a.query(ReadMode.LOCAL, () -> true);
    runtime.advance(MINUTE);
    assertThat(read).isCompletedExceptionally();
  }

  private <R> RaftNode<R> open(NodeId self, StateMachine<R> machine, NodeId... voters) {
    var node =
        RaftHost.builder(self)
            .runtime(runtime)
            .config(config.build())
            .transport(network.transport(self))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .openGroup(GroupId.DEFAULT, machine, List.of(voters));
    return List.of(voters).contains(self) ? node.bootstrap() : node;
  }
}
