package io.balsa.raft.testkit.world;

import static io.balsa.raft.testkit.world.World.FOREVER;
import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where real hosts put the leader, at distances that only the network knows. In virtual time. */
@Tag("slow")
final class LeaderPlacementTest {
  private static final List<NodeId> IDS = List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c"));
  private static final Membership VOTERS = Membership.ofVoters(IDS);

  @Test
  void farLeaderHandsOverOnceAndCommitsBecomeFast() {
    try (Sites sites = new Sites(1, MILLI)) {
      Host far = sites.electFarLeader();
      long term = far.node.status().term();
      assertThat(sites.commitNanos()).isGreaterThan(100 * MILLI);
      sites.write(15);
      assertThat(sites.commitNanos()).isLessThan(20 * MILLI);
      sites.write(60);
      assertThat(far.node.status().term()).isEqualTo(term + 1);
    }
  }

  @Test
  void idleGroupMovesItsLeaderAndThenSendsNoPings() {
    try (Sites sites = new Sites(1, MILLI)) {
      Host far = sites.electFarLeader();
      sites.world.sleep(30 * SECOND);
      assertThat(sites.leader()).isNotSameAs(far);
      sites.pings = 0;
      sites.world.sleep(30 * SECOND);
      assertThat(sites.pings).isZero();
    }
  }

  @Test
  void groupsShareThePingsOfTheirHosts() {
    try (Sites sites = new Sites(1, MILLI)) {
      for (int group = 1; group <= 10; group++) {
        for (Host host : sites.hosts) {
          var _ = host.raft.openGroup(GroupId.of(group), new Stateless(), VOTERS);
        }
      }
      sites.pings = 0;
      sites.write(5);
      assertThat(sites.pings).as("twice a second on six links").isBetween(30, 66);
    }
  }

  @Test
  void stoppingLeaderChoosesTheNearVoter() {
    for (int far = 0; far < 2; far++) {
      try (Sites sites = new Sites(1, MILLI)) {
        List<Host> followers = sites.followers();
        sites.moveAway(followers.get(far));
        sites.write(20);
        sites.world.sleep(SECOND); // Both followers have the whole log.
        sites.world.join(sites.leader().node.transferLeadership());
        assertThat(sites.leader()).isSameAs(followers.get(1 - far));
      }
    }
  }

  @Test
  void namedLeaderStaysUntilPrioritiesPreferAnotherVoter() {
    try (Sites sites = new Sites(1, MILLI)) {
      Host preferred = sites.leader();
      Host far = sites.followers().get(0);
      sites.setPriority(preferred, 1);
      sites.moveAway(far);
      sites.world.join(preferred.node.transferLeadership(far.id));
      sites.write(1);
      sites.setPriority(preferred, 2);
      sites.assertLeaderStays(() -> sites.write(60));
      Host third =
          sites.followers().stream().filter(host -> host != preferred).findFirst().orElseThrow();
      sites.setPriority(third, 3);
      sites.write(10);
      assertThat(sites.leader()).isSameAs(third);
    }
  }

  @Test
  void secondPriorityLeadsWhileThePreferredDiskIsSlow() {
    try (Sites sites = new Sites(1, MILLI)) {
      List<Host> followers = sites.followers();
      followers.get(0).disk.slowDown(90 * MILLI, 90 * MILLI);
      sites.setPriority(followers.get(0), 2);
      sites.setPriority(followers.get(1), 1);
      sites.write(20);
      assertThat(sites.leader()).isSameAs(followers.get(1));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void idleLeaderWhoseLastWritesWereSlowHandsOverToThePreferredVoter(boolean staysSlow) {
    try (Sites sites = new Sites(1, MILLI)) {
      Host former = sites.leader();
      Host preferred = sites.followers().get(0);
      former.disk.slowDown(90 * MILLI, 90 * MILLI);
      sites.write(3);
      sites.setPriority(preferred, 1);
      sites.world.sleep(3 * SECOND);
      if (!staysSlow) {
        former.disk.slowDown(MILLI, MILLI);
      }

      assertThat(sites.world.await(() -> preferred.node.status().isLeader(), 60 * SECOND)).isTrue();
    }
  }

  @Test
  void successorAmongCandidatesDoesNotHandBack() {
    try (Sites sites = new Sites(1, MILLI)) {
      sites.setPriority(sites.leader(), 1);
      sites.world.join(sites.leader().node.transferLeadership(Set.of(sites.followers().get(0).id)));
      sites.assertLeaderStays(() -> sites.write(20));
    }
  }

  @Test
  void farLeaderStaysIfTheNearVotersCannotReachEachOther() {
    try (Sites sites = new Sites(1, MILLI)) {
      sites.electFarLeader();
      sites.network.cut(
          List.of(sites.followers().get(0).linkTo(sites.followers().get(1))), FOREVER);
      sites.assertLeaderStays(() -> sites.write(60));
    }
  }

  @Test
  void farLeaderStaysIfANearQuorumNeedsASlowerDisk() {
    try (Sites sites = new Sites(1, MILLI)) {
      sites.electFarLeader();
      sites.followers().get(0).disk.slowDown(300 * MILLI, 300 * MILLI);
      // The distant leader stays. As the leader, the near voter with the fast disk would need the
      // distant voter for its quorum, and commit no faster.
      sites.assertLeaderStays(() -> sites.write(60));
    }
  }

  @Test
  void fullLinksAreNoDistance() {
    try (Sites sites = new Sites(1, MILLI)) {
      sites.write(2);
      Host leader = sites.leader();
      sites.followers().forEach(to -> sites.network.slowDown(leader.linkTo(to), 200_000, FOREVER));
      for (int writer = 0; writer < 6; writer++) {
        leader.keepWriting(10_000);
      }
      sites.assertLeaderStays(() -> sites.world.sleep(60 * SECOND));
      assertThat(sites.commitNanos()).isGreaterThan(200 * MILLI);
    }
  }

  /** For a long run, set {@code -Dplacement.seeds=20 -Dplacement.minutes=60}. */
  @Test
  void leaderOfEqualMembersStaysDespiteJitterPausesAndNoisyFlushes() {
    for (int seed = 0; seed < Integer.getInteger("placement.seeds", 2); seed++) {
      try (Sites sites = new Sites(seed, List.of(50, 1, 15, 100).get(seed % 4) * MILLI)) {
        sites.assertLeaderStays(
            () -> sites.writeWithNoise(60 * Integer.getInteger("placement.minutes", 2)));
      }
    }
  }

  /** Three hosts with one group. */
  private static final class Sites implements AutoCloseable {
    final World world;
    final SimNetwork network;
    final List<Host> hosts = new ArrayList<>();
    int pings;

    /** @param delayNanos each packet takes between 0.25 and 1.25 times as long */
    Sites(long seed, long delayNanos) {
      world = new World(seed);
      network = new SimNetwork(world, new SimNetwork.Quality(delayNanos, false, 0, 0, 0, 0));
      IDS.forEach(id -> hosts.add(new Host(this, id)));
      world.sleep(4 * SECOND);
    }

    Host leader() {
      return hosts.stream().filter(host -> host.node.status().isLeader()).findFirst().orElseThrow();
    }

    List<Host> followers() {
      return hosts.stream().filter(host -> !host.node.status().isLeader()).toList();
    }

    void moveAway(Host far) {
      for (Host other : hosts) {
        network.delay(far.linkTo(other), 50 * MILLI, FOREVER);
        network.delay(other.linkTo(far), 50 * MILLI, FOREVER);
      }
    }

    /** Makes a distant host the leader by raising its priority for a while. Unlike a transfer, this doesn't pin the leader. */
    @CanIgnoreReturnValue
    Host electFarLeader() {
      Host far = followers().get(0);
      moveAway(far);
      setPriority(far, 1);
      write(40);
      assertThat(leader()).isSameAs(far);
      setPriority(far, 0);
      return far;
    }

    void setPriority(Host host, int priority) {
      NodeStatus status = leader().node.status();
      MembershipChange change =
          MembershipChange.keepingMembers(status.membershipId(), status.membership());
      world.join(leader().node.changeMembership(change.withPriorities(Map.of(host.id, priority))));
    }

    long commitNanos() {
      long start = world.now();
      assertThat(world.join(leader().node.propose(Bytes.ofLong(1))))
          .isInstanceOf(Outcome.Committed.class);
      return world.now() - start;
    }

    void write(int seconds) {
      for (int i = 0; i < seconds; i++) {
        var _ = hosts.get(0).node.propose(Bytes.ofLong(i));
        world.sleep(SECOND);
      }
    }

    void writeWithNoise(int seconds) {
      SplittableRandom random = world.random("noise");
      for (int i = 0; i < seconds; i++) {
        Host any = hosts.get(random.nextInt(hosts.size()));
        any.process.pause(random.nextLong(300 * MILLI));
        hosts.forEach(
            host -> host.disk.slowDown(MILLI, (random.nextInt(10) == 0 ? 200 : 20) * MILLI));
        for (int burst = random.nextInt(60) == 0 ? 50 : 0; burst > 0; burst--) {
          var _ = any.node.propose(Bytes.wrap(new byte[2_000]));
        }
        write(1);
      }
    }

    void assertLeaderStays(Runnable meanwhile) {
      long term = leader().node.status().term();
      meanwhile.run();
      assertThat(leader().node.status().term())
          .as("the term with seed %d", world.seed())
          .isEqualTo(term);
    }

    @Override
    public void close() {
      world.close();
    }
  }

  private static final class Host {
    final NodeId id;
    final SimProcess process;
    final SimDisk disk;
    final RaftHost raft;
    final RaftNode<Boolean> node;

    Host(Sites sites, NodeId id) {
      this.id = id;
      process = sites.world.newProcess(id.value());
      disk = new SimDisk(sites.world, id.value());
      disk.setFlushNanos(MILLI);
      SimTransport transport =
          new SimTransport(sites.network, process, id) {
            @Override
            protected void onTransmitted(NodeId to, GroupMessage message) {
              sites.pings += message.message() instanceof Message.Ping ? 1 : 0;
            }
          };
      raft =
          RaftHost.builder(id)
              .runtime(process)
              .transport(transport)
              .logStore(FileLogStore.on(disk.mount(process), Path.of("/log"), 1 << 20))
              .snapshotStore(new MemorySnapshotStore())
              .start()
              .bootstrap(IDS);
      node = raft.openGroup(GroupId.DEFAULT, new Stateless(), VOTERS);
    }

    Link linkTo(Host other) {
      return new Link(id.value(), other.id.value());
    }

    void keepWriting(int bytes) {
      var _ =
          node.propose(Bytes.wrap(new byte[bytes]))
              .thenRun(() -> process.world().after(MILLI, () -> keepWriting(bytes)));
    }
  }

  private static final class Stateless implements StateMachine<Boolean> {
    @Override
    public Boolean apply(EntryId id, Bytes command) {
      return true;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
