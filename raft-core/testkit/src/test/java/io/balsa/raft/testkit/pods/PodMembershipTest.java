package io.balsa.raft.testkit.pods;

import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.recipes.ReplicatedCounter;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A StatefulSet with a counter, in virtual time. {@code -Dsim.seeds} repeats each test. */
final class PodMembershipTest {
  @Test
  void scalingDownKeepsFaultToleranceAndRemovesMembers() {
    simulate(
        set -> {
          set.start(3, 4, 5, 6);
          set.expectMembers(7);
          set.stop(3, 4, 5, 6, 0);
          set.increment(1);
          set.start(0);
          set.expectMembers(3);
          set.start(3); // with its old volume
          set.expectMembers(4);
        });
  }

  @Test
  void absentVoterRemainsAndPartitionedLearnerReturns() {
    simulate(
        set -> {
          set.start(3);
          set.expectMembers(4);
          set.isolate(2, 3);
          set.world.sleep(80 * SECOND);
          assertThat(set.status(0).membership())
              .extracting(Membership::voters, Membership::learners)
              .containsExactly(ids(3), ids(0));
          set.network.healAll();
          set.expectMembers(4);
        });
  }

  @Test
  void firstPodWithoutVolumeFormsNoGroupAndIsReplaced() {
    simulate(
        set -> {
          set.volume(0).wipe();
          set.isolate(0, 3, 4);
          set.start(0, 3, 4);
          set.world.sleep(15 * SECOND);
          assertThat(set.status(0).term()).isZero();
          set.network.healAll();
          set.expectMembers(5);
        });
  }

  @Test
  void volumeOfEarlierGroupIsKeptOut() {
    simulate(
        set -> {
          set.start(3);
          set.expectMembers(4);
          set.stop(3);
          IntStream.range(0, 3).forEach(pod -> set.volume(pod).wipe());
          set.start(0, 1, 2, 3);
          set.world.sleep(20 * SECOND);
          assertThat(set.status(0).membership().members()).isEqualTo(ids(3));
        });
  }

  @Test
  void requestInTheNameOfAnotherPodChangesNothing() {
    simulate(
        set -> {
          set.world.sleep(5 * SECOND); // The leader first gives the group its id.
          var stranger = new SimDialer(set.network, set.world.newProcess("stranger"));
          for (NodeId voter : ids(3)) {
            set.world.join(
                stranger.request(voter.value(), Bytes.utf8("\177app-3"), Duration.ofSeconds(5)));
          }
          set.world.sleep(10 * SECOND);
          assertThat(set.status(0).membership().members()).isEqualTo(ids(3));
        });
  }

  @Test
  void podWithTheFormerAddressOfAnotherDoesNotAnswerForIt() {
    simulate(
        set -> {
          set.world.sleep(5 * SECOND);
          var dialer = new SimDialer(set.network, set.world.newProcess("stale-dns"));
          set.start(3);
          set.pods[3]
              .node()
              .transport()
              .serveClients(
                  (client, request) -> dialer.request("app-1", request, Duration.ofSeconds(5)));
          set.world.sleep(10 * SECOND);
          assertThat(set.status(0).membership().members()).isEqualTo(ids(3));
        });
  }

  @Test
  void groupReturnsPodByPodAfterScalingToZero() {
    simulate(
        set -> {
          set.stop(0, 1, 2);
          set.volume(0).wipe();
          for (int pod = 0; pod < 2; pod++) {
            set.start(pod);
            set.world.sleep(10 * SECOND);
            assertThat(set.status(pod).leader()).isEmpty();
          }
          set.start(2);
          set.expectMembers(3);
        });
  }

  @Test
  void rollingUpdateChangesTheNumberOfVoters() {
    simulate(
        set -> {
          for (int voters : List.of(5, 3)) {
            set.voters = voters;
            for (int pod = 4; pod >= 0; pod--) {
              set.start(pod);
              set.increment(pod);
            }
            set.expectMembers(5);
          }
        });
  }

  @Test
  void noIncrementIsLostThroughRandomFaults() {
    simulate(
        set -> {
          SplittableRandom random = set.world.random("faults");
          for (int round = 0; round < 3; round++) {
            set.network.setCalm(false);
            int victim = random.nextInt(5);
            for (int fault = 0; fault < 8; fault++) {
              int pod = random.nextBoolean() ? victim : random.nextInt(5);
              if (random.nextInt(4) == 0) {
                set.network.healAll();
                set.isolate(pod);
              } else {
                set.volume(pod).losePower();
                if (pod == victim) {
                  set.volume(pod).wipe();
                }
                set.start(pod);
              }
              set.world.sleep(random.nextLong(3 * SECOND));
            }
            set.network.healAll();
            set.network.setCalm(true);
            set.start(3, 4);
            set.expectMembers(5);
          }
        });
  }

  private static void simulate(Consumer<Pods> script) {
    for (long seed = 1; seed <= Long.getLong("sim.seeds", 1); seed++) {
      World world = new World(seed);
      world.runAndClose(
          () -> {
            Pods set = new Pods(world);
            set.start(0, 1, 2);
            set.expectMembers(3);
            script.accept(set);
          });
    }
  }

  private static Set<NodeId> ids(int count) {
    return new TreeSet<>(
        IntStream.range(0, count).mapToObj(pod -> NodeId.of("app-" + pod)).toList());
  }

  private static final class Pods {
    final World world;
    final SimNetwork network;
    int voters = 3;
    private final Map<Integer, SimDisk> volumes = new TreeMap<>();
    private final SimPod[] pods = new SimPod[7];
    private final ReplicatedCounter[] counters = new ReplicatedCounter[pods.length];
    private long acknowledged;

    Pods(World world) {
      this.world = world;
      this.network = new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI));
    }

    SimDisk volume(int pod) {
      return volumes.computeIfAbsent(pod, key -> new SimDisk(world, "app-" + pod));
    }

    NodeStatus status(int pod) {
      return pods[pod].node().status();
    }

    void start(int... ordinals) {
      stop(ordinals);
      for (int pod : ordinals) {
        ReplicatedObjects objects = new ReplicatedObjects();
        counters[pod] = objects.addCounter("counter");
        pods[pod] =
            SimPod.start(world.newProcess("app-" + pod), network, volume(pod), voters, objects);
      }
    }

    void stop(int... ordinals) {
      IntStream.of(ordinals)
          .filter(pod -> pods[pod] != null)
          .forEach(pod -> pods[pod].process().crash());
    }

    void isolate(int... ordinals) {
      List<String> side = IntStream.of(ordinals).mapToObj(pod -> "app-" + pod).toList();
      List<String> others =
          ids(pods.length).stream().map(NodeId::value).filter(pod -> !side.contains(pod)).toList();
      network.cut(LinkSets.between(side, others), World.FOREVER);
    }

    void increment(int pod) {
      var result =
          counters[pod]
              .add(1)
              .<Object>handle((value, failure) -> failure == null ? value : failure);
      assertThat(world.join(result))
          .as("seed %d: %s", world.seed(), status(pod))
          .isEqualTo(++acknowledged);
    }

    /** Waits until the first pods are the members, and checks that each of them has all increments. */
    void expectMembers(int count) {
      BooleanSupplier isSettled =
          () -> IntStream.range(0, count).allMatch(pod -> isSettled(status(pod), count));
      assertThat(world.await(isSettled, 90 * SECOND))
          .as(
              "seed %d: %s",
              world.seed(), IntStream.range(0, count).mapToObj(this::status).toList())
          .isTrue();
      IntStream.range(0, count).forEach(this::increment);
    }

    private boolean isSettled(NodeStatus status, int count) {
      Membership membership = status.committedMembership();
      return status.leader().isPresent()
          && status.participation() == Participation.MEMBER
          && status.membershipId().equals(status(0).membershipId())
          && membership.equals(status.membership())
          && !membership.isJoint()
          && membership.voters().equals(ids(voters))
          && membership.members().equals(ids(count));
    }
  }
}
