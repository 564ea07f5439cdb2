package io.balsa.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Nodes with another history meet a group that was recovered or restored offline. */
@Timeout(60)
final class RecoveryFencingTest {
  private static final GroupId GROUP = GroupId.DEFAULT;
  private static final Duration SETTLE = Duration.ofSeconds(15);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Machine n1 = new Machine("n1");
  private final Machine n2 = new Machine("n2");
  private final Machine n3 = new Machine("n3");
  private final Membership initial = Membership.ofVoters(List.of(n1.id, n2.id, n3.id));

  private static final class Sum implements StateMachine<Long> {
    private long value;

    @Override
    public Long apply(EntryId id, Bytes command) {
      value += command.getLong(0);
      return value;
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.ofLong(value);
    }

    @Override
    public Snapshot capture() {
      long captured = value;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      value = in.readLong();
    }
  }

  @SuppressWarnings("NullAway.Init") // start sets the host and the node.
  private final class Machine {
    final NodeId id;
    MemoryLogStore log = new MemoryLogStore();
    MemorySnapshotStore snapshots = new MemorySnapshotStore();
    RaftHost host;
    RaftNode<Long> node;

    Machine(String name) {
      id = NodeId.of(name);
    }

    void start() {
      host =
          RaftHost.builder(id)
              .runtime(runtime)
              .config(
                  RaftConfig.builder()
                      .refillEmptyDirectory(true)
                      .snapshotEveryEntries(20)
                      .keepEntries(5)
                      .build())
              .transport(network.transport(id))
              .logStore(log)
              .snapshotStore(snapshots)
              .start();
      node = host.openGroup(GROUP, new Sum(), initial);
    }

    void stop() {
      host.close();
      log = log.reopen();
      snapshots = snapshots.reopen();
    }

    void wipe() {
      log = new MemoryLogStore();
      snapshots = new MemorySnapshotStore();
    }

    void recover() {
      var _ =
          OfflineLog.makeOnlyVoter(log, snapshots, GROUP, id, Optional.empty(), Membership::data);
      log = log.reopen();
    }

    void restore(EntryId through, long sum, Membership members) {
      wipe();
      SnapshotMeta base = new SnapshotMeta(through, new MembershipEntry(through, members));
      try (SnapshotStore.Writer writer = snapshots.create(GROUP, base)) {
        writer.write(Bytes.ofLong(sum));
        writer.commit();
      }
      OfflineLog.restore(log, GROUP, base, 0, "restored");
      log = log.reopen();
    }

    EntryId add(long amount) {
      var outcome = runtime.join(node.propose(Bytes.ofLong(amount)));
      assertThat(outcome).isInstanceOf(Outcome.Committed.class);
      return ((Outcome.Committed<Long>) outcome).id();
    }

    long read() {
      return runtime.join(node.query(ReadMode.LINEARIZABLE, Bytes.EMPTY)).getLong(0);
    }
  }

  private void start(Machine... machines) {
    Stream.of(machines).forEach(Machine::start);
    runtime.advance(SETTLE);
  }

  private static void stop(Machine... machines) {
    Stream.of(machines).forEach(Machine::stop);
  }

  @BeforeEach
  void commitAndStop() {
    start(n1, n2, n3);
    n1.node.bootstrap();
    runtime.advance(SETTLE);
    assertThat(n1.add(1000).epoch()).isZero();
    runtime.advance(SETTLE);
    stop(n1, n2, n3);
  }

  @Test
  void lostMajorityWithLaterTermsAndSnapshotsCannotOverwriteTheSurvivor() {
    n1.recover();
    start(n1);
    EntryId recovered = n1.add(5);
    stop(n1);

    start(n2, n3);
    for (int i = 0; i < 40; i++) {
      Machine leader = n2.node.status().isLeader() ? n2 : n3;
      leader.add(100);
      if (i % 5 == 0) {
        runtime.join(leader.node.transferLeadership(leader == n2 ? n3.id : n2.id));
        runtime.advance(Duration.ofSeconds(1));
      }
    }
    assertThat(n2.node.status().firstIndex()).isGreaterThan(recovered.index());

    start(n1);
    assertThat(n1.read()).isEqualTo(1005);
    assertThat(recovered.epoch()).isOne();
    assertThat(Stream.of(n2, n3))
        .allMatch(lost -> lost.node.status().participation() == Participation.REMOVED);
  }

  @Test
  void separatelyRecoveredNodesIgnoreEachOther() {
    n1.recover();
    n2.recover();
    start(n1, n2);
    n1.add(1);
    n2.add(2);

    var _ = runtime.join(n1.node.addMember(n2.id, "n2"));
    var _ = runtime.join(n2.node.addMember(n1.id, "n1"));
    runtime.advance(SETTLE);

    assertThat(n1.add(10).epoch()).isEqualTo(n2.add(20).epoch());
    assertThat(n1.read()).isEqualTo(1011);
    assertThat(n2.read()).isEqualTo(1022);
  }

  @Test
  void emptiedMemberJoinsTheRecoveredGroupAndCanBeRecoveredAgain() {
    n1.recover();
    n2.wipe();
    start(n1, n2);
    n1.add(1);
    var _ = runtime.join(n1.node.addMember(n2.id, "n2"));
    runtime.advance(SETTLE);
    stop(n1, n2);

    n2.recover();
    start(n2);
    assertThat(n2.add(1).epoch()).isEqualTo(2);
    assertThat(n2.read()).isEqualTo(1002);
  }

  @Test
  void memberThatIsRestoredAgainCannotLeadWithoutTheLaterCommands() {
    EntryId backup = new EntryId(1, 10);
    List.of(n1, n2, n3).forEach(machine -> machine.restore(backup, 1000, initial));
    List.of(n1, n2, n3).forEach(Machine::start);
    runtime.join(n3.host.cluster());
    stop(n3);
    runtime.advance(SETTLE);
    n1.add(1);
    stop(n1, n2);

    n2.restore(backup, 1000, initial);
    start(n2, n3);
    assertThat(n3.node.status().leader()).isEmpty();
    start(n1);
    assertThat(n2.read()).isEqualTo(1001);
  }

  @Test
  void removalInTheLostHistoryDoesNotRemoveARestoredMember() {
    start(n1, n2, n3);
    EntryId backup = n1.add(1);
    assertThat(runtime.join(n1.node.removeMember(n3.id))).isInstanceOf(Outcome.Committed.class);
    runtime.advance(SETTLE);
    stop(n1, n2, n3);

    n2.restore(backup, 1001, initial);
    n3.restore(backup, 1001, initial);
    start(n1, n3); // n1 still has its old data
    assertThat(n3.node.status().participation()).isEqualTo(Participation.MEMBER);

    start(n2);
    assertThat(n3.add(1).epoch()).isOne();
    assertThat(n3.read()).isEqualTo(1002);
  }
}
