package io.balsa.raft.testkit.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Real hosts whose work hangs or takes long, in virtual time. */
final class StallTest {
  private static final List<NodeId> IDS = List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c"));

  private final World world = new World(1);
  private final SimNetwork network =
      new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI));
  private final List<Member> members = new ArrayList<>();

  /** A command takes 100 ms for each of its bytes. */
  private final class Member implements StateMachine<Boolean> {
    final SimProcess process;
    final CompletableFuture<RaftNode<Boolean>> started = new CompletableFuture<>();

    Member(NodeId id) {
      process = world.newProcess(id.value());
      process.spawn(() ->
          started.complete(
              RaftHost.builder(id)
                  .runtime(process)
                  .config(RaftConfig.builder().commandBytesMax(100).entryCacheBytesMax(100).build())
                  .transport(new SimTransport(network, process, id))
                  .logStore(new MemoryLogStore())
                  .snapshotStore(new MemorySnapshotStore())
                  .start()
                  .bootstrap(IDS)
                  .openGroup(GroupId.DEFAULT, this, Membership.ofVoters(IDS))));
    }

    RaftNode<Boolean> node() {
      return started.join();
    }

    void propose(int steps) {
      process.spawn(() -> {
        var _ = node().propose(Bytes.wrap(new byte[steps]));
      });
    }

    @Override
    public Boolean apply(EntryId id, Bytes command) {
      throw new AssertionError("the driver calls applyAll");
    }

    @Override
    public void applyAll(List<Entry> commands, EntryId through, Results<Boolean> results) {
      for (Entry command : commands) {
        for (int step = 0; step < command.payload().size(); step++) {
          block(Duration.ofMillis(100));
          results.progress();
        }
        results.add(true);
      }
    }

    @Override
    public Snapshot capture() {
      return sink -> block(Duration.ofHours(1));
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}

    private void block(Duration duration) {
      var _ = process.await(new CompletableFuture<>(), duration);
    }
  }

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void longCommandWithProgressIsNoStall() {
    Member leader = start();
    long term = leader.node().status().term();
    leader.propose(100);
    assertThat(
            world.await(
                () ->
                    members.stream().anyMatch(member -> member.node().status().stall().isPresent()),
                9 * World.SECOND))
        .isFalse();
    assertThat(leader.node().status().appliedIndex())
        .isLessThan(leader.node().status().commitIndex());
    assertThat(leader.node().status().term()).isEqualTo(term);
  }

  @Test
  void leaderStaysIfTheOthersEndTheSameSlowStepALittleEarlier() {
    Member leader = start();
    long term = leader.node().status().term();
    for (Member member : members) {
      member.process.stall("balsa-apply", (member.equals(leader) ? 1600 : 900) * World.MILLI);
    }
    leader.propose(0);
    world.sleep(3 * World.SECOND);

    assertThat(leader.node().status().term()).isEqualTo(term);
  }

  @Test
  void readsThatHaveExpiredBehindALongCommandLeaveRoomForOthers() {
    Member leader = start();
    leader.propose(100);
    leader.propose(100);
    world.sleep(World.SECOND);
    leader.process.spawn(() -> {
      for (int i = 0; i < 100_000; i++) {
        var _ = leader.node().query(ReadMode.LOCAL, () -> true);
      }
    });
    world.sleep(RaftConfig.DEFAULT.readTimeoutNanos() + World.SECOND);

    List<CompletableFuture<Long>> index = new ArrayList<>();
    leader.process.spawn(() -> index.add(leader.node().readIndex(leader.process.lane("caller"))));
    world.sleep(World.SECOND);

    assertThat(index.get(0)).isCompletedWithValue(leader.node().status().commitIndex());
  }

  @Test
  void leaderHandsOverIfACommandHangs() {
    Member leader = start();
    leader.process.stall("balsa-apply", World.FOREVER);
    leader.propose(1);
    assertReplaced(leader, Stall.Kind.APPLY, 3);
  }

  @Test
  void leaderHandsOverIfASnapshotHangs() {
    Member leader = start();
    leader.process.spawn(() -> {
      var _ = leader.node().takeSnapshot();
    });
    world.sleep(21 * World.SECOND);
    leader.propose(1); // Wakes the quiescent group.
    assertReplaced(leader, Stall.Kind.SNAPSHOT, 2);
  }

  @Test
  void leaderHandsOverIfItCannotReadItsLogForAFollower() {
    Member leader = start();
    Member follower = members.get((members.indexOf(leader) + 1) % members.size());
    network.cut(List.of(new Link(leader.process.host(), follower.process.host())), World.SECOND);
    for (int i = 0; i < 20; i++) {
      leader.propose(0);
    }
    world.sleep(World.SECOND / 2);
    leader.process.stall("balsa-read", World.FOREVER);
    assertReplaced(leader, Stall.Kind.LOG_READ, 5);
  }

  private Member start() {
    network.setCalm(true);
    IDS.forEach(id -> members.add(new Member(id)));
    world.sleep(5 * World.SECOND);
    return leader();
  }

  private Member leader() {
    return members.stream()
        .filter(member -> member.node().status().isLeader())
        .findFirst()
        .orElseThrow();
  }

  private void assertReplaced(Member stalled, Stall.Kind kind, int seconds) {
    world.sleep(seconds * World.SECOND);
    assertThat(stalled.node().status().stall().map(Stall::kind)).hasValue(kind);
    assertThat(leader()).isNotSameAs(stalled);
  }
}
