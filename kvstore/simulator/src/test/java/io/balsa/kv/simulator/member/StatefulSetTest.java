package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Membership;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members as the pods of a StatefulSet, in virtual time. {@code -Dpods.seeds=N} runs more random scenarios. */
@Tag("slow")
final class StatefulSetTest {
  private static final long MINUTE = 60 * World.SECOND;

  @AutoClose private final Store store = new Store(1);
  private final SimStatefulSet set = store.set;

  @Test
  void membersFollowTheReplicasAndReuseRetainedVolumes() {
    IntStream.of(1, 3, 5, 3, 1, 5, 1).forEach(store::scale);
  }

  @Test
  void lostVolumesGiveNoSecondStoreUntilTheRecordIsDeleted() {
    store.scale(3);
    set.pods().forEach(store::loseVolume);

    assertThat(store.awaitRefusal(0)).contains("pod-bootstrap", "restore a backup");

    store.writes = 0;
    set.deleteRecord();
    store.scale(3);
  }

  @Test
  void firstPodWithoutItsVolumeWaitsForTheOthers() {
    store.scale(3);
    set.hold(set.pod(1));
    set.hold(set.pod(2));
    store.loseVolume(set.pod(0));

    assertThat(store.awaitRefusal(0)).contains("no majority");

    set.releaseAll();
    store.scale(3);
  }

  @Test
  void silentPodsGiveNoEmptyStoreEvenWithoutTheRecord() {
    store.scale(3);
    store.pause();
    store.loseVolume(set.pod(0));
    store.loseVolume(set.pod(1));
    set.deleteRecord();
    set.hold(set.pod(2));
    set.scale(3);
    assertThat(store.world.await(set.pod(0)::isReady, 3 * MINUTE)).isFalse();

    set.releaseAll();
    assertThat(store.awaitRefusal(0)).contains("no majority");
  }

  @Test
  void archiveOfAnEarlierClusterGivesNoEmptyStore(@TempDir Path first, @TempDir Path second) {
    store.machines.addBucket("file:///first", ObjectStore.directory(first));
    store.machines.addBucket("file:///second", ObjectStore.directory(second));
    set.setFlags("--balsa-backup-url=file:///first");
    store.scale(1);
    store.world.sleep(MINUTE);
    store.pause();
    store.loseVolume(set.pod(0));
    set.deleteRecord();
    set.scale(1);
    assertThat(store.awaitRefusal(0)).contains("archive holds an earlier cluster");

    store.writes = 0;
    set.setFlags("--balsa-backup-url=file:///second");
    store.scale(1);
  }

  @Test
  void oldVolumesStayUntouchedUntilTheRestoredPodServesAndAreThenSetAside() {
    store.scale(4);
    store.scale(3);
    store.world.sleep(5 * World.SECOND); // The source must have the last write.
    store.pause();
    set.markLost();
    store.restoreFromOwnVolume(set.pod(1));
    List<SimMember> others = List.of(set.pod(0), set.pod(2), set.pod(3));
    var before = others.stream().map(SimMember::identity).toList();

    set.hold(set.pod(1));
    set.scale(4);
    store.world.sleep(2 * MINUTE);
    assertThat(others).map(SimMember::identity).isEqualTo(before);

    set.releaseAll();
    store.scale(4);
    assertThat(others).map(StatefulSetTest::ownerOfFormerData).isEqualTo(before);
  }

  @Test
  void membersThatMissedTheRestoreStopServing() {
    store.scale(3);
    store.world.sleep(5 * World.SECOND);
    set.hold(set.pod(0));
    store.restoreFromOwnVolume(set.pod(0));
    set.recordReplacement(set.pod(0).identity().orElseThrow().clusterId());

    assertThat(
            store.world.await(() -> set.pods().stream().noneMatch(SimMember::isReady), 2 * MINUTE))
        .isTrue();

    set.releaseAll();
    store.scale(3);
  }

  @Test
  void replacedMajorityStaysDownWhileKubernetesIs() {
    store.scale(3);
    store.world.sleep(5 * World.SECOND);
    store.pause();
    set.markLost();
    store.restoreFromOwnVolume(set.pod(0));
    store.scale(1);

    set.setFailurePercent(100);
    set.scale(3);

    assertThat(store.awaitRefusal(1)).contains("other pods run cluster");
  }

  private static Optional<MemberIdentity> ownerOfFormerData(SimMember pod) throws IOException {
    Disk files = pod.disk().files();
    List<Path> former = Replacement.listFormer(files, SimMember.DATA_DIR);
    assertThat(former).hasSize(1);
    assertThat(files.list(DataDirectory.filesIn(former.getFirst()).resolve("log"))).isNotEmpty();
    return DataDirectory.findOwner(files, former.getFirst());
  }

  @Test
  void runningMembersRestoreADeletedRecord() {
    store.scale(3);
    set.deleteRecord();
    store.loseVolume(set.pod(0));
    store.scale(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumeOfAnEarlierClusterIsRefusedAndKept(boolean wasRemoved) {
    store.scale(2);
    if (wasRemoved) {
      store.scale(1);
    }
    store.pause();
    Optional<MemberIdentity> before = set.pod(1).identity();
    store.loseVolume(set.pod(0));
    set.deleteRecord();
    store.writes = 0;
    store.scale(1);
    set.scale(2);

    assertThat(store.awaitRefusal(1)).contains("volume belongs to cluster");
    assertThat(set.pod(1).identity()).isEqualTo(before);
  }

  @Test
  void podsJoinTheForcedClusterOfTheLastVolume() {
    store.scale(3);
    store.world.sleep(5 * World.SECOND); // The survivor must have the last write.
    store.pause();
    store.loseVolume(set.pod(0));
    store.loseVolume(set.pod(1));
    set.markLost();

    set.setFlags("--force-new-cluster");
    set.scale(3);
    assertThat(store.world.await(set.pod(2)::isReady, MINUTE)).isTrue();
    set.setFlags();
    set.pods().forEach(set::delete);

    store.scale(3);
  }

  @Test
  void rollbackDuringARecoveryStartsNoEmptyStore() {
    store.scale(2);
    store.pause();
    store.loseVolume(set.pod(0));
    set.markLost();
    set.hold(set.pod(1));
    set.scale(2);
    assertThat(store.awaitRefusal(0)).contains("is lost", "backup.restore");

    set.releaseAll();
    assertThat(store.awaitRefusal(1)).contains("is lost", "set cluster-id");

    set.setFlags("--force-new-cluster");
    assertThat(store.world.await(set.pod(1)::isReady, MINUTE)).isTrue();
    set.setFlags();
    store.scale(2);
  }

  @Test
  void memberOfAnEarlierRecoveryLeavesTheMark() {
    store.scale(1);
    store.pause();
    set.markLost();
    set.setFlags("--force-new-cluster");
    store.scale(1);

    set.setFlags();
    set.markLost();
    store.world.sleep(2 * MINUTE); // Running members check the record.
    set.delete(set.pod(0));

    assertThat(store.awaitRefusal(0)).contains("is lost");
  }

  @Test
  void rollbackToAForcedStartChangesNoVolume() {
    store.scale(2);
    store.pause();
    set.setFlags("--force-new-cluster");
    set.scale(2);
    assertThat(store.awaitRefusal(0)).contains("pod-bootstrap");

    set.setFlags();
    store.scale(2);
  }

  @Test
  void volumeOfAnotherClusterTakesNoRecordFromRunningMembers() {
    store.scale(1);
    store.pause();
    MemoryDisk other = set.pod(0).disk().copy();
    store.loseVolume(set.pod(0));
    set.deleteRecord();
    store.writes = 0;
    store.scale(3);

    set.pod(0).crash();
    set.pod(0).disk().restore(other);
    set.deleteRecord();

    assertThat(store.awaitRefusal(0)).contains("other pods run cluster");
  }

  @Test
  void failedForceAdvisesNoEmptyStore() {
    store.scale(2);
    store.scale(1);
    store.pause();
    store.loseVolume(set.pod(0));
    set.markLost();
    set.setFlags("--force-new-cluster");
    set.scale(2);

    assertThat(store.awaitRefusal(1)).contains("was removed", "backup.restore");
    assertThat(store.awaitRefusal(0)).contains("Keep the flag");
  }

  @Test
  void onlyAFirstStartNeedsKubernetes() {
    set.setFailurePercent(100);
    set.scale(3);
    assertThat(store.awaitRefusal(0)).contains("API of Kubernetes");
    set.setFailurePercent(0);
    store.scale(3);

    set.setFailurePercent(100);
    set.pods().forEach(SimMember::losePower);
    store.scale(3);
  }

  @Test
  void scalingBackRestoresAMajorityThatWasDeletedWhilePaused() {
    store.scale(3);
    store.pause();
    set.scale(1);
    assertThat(store.world.await(set.pod(0)::isReady, MINUTE)).isFalse();

    store.scale(3);
    store.scale(1);
  }

  @Test
  @Tag("long")
  void firstStartAndReuseOfAVolumeSurviveAPowerFailureBeforeEachChange() {
    for (int change = 1; change <= 30; change++) {
      try (Store other = new Store(change)) {
        other.set.pod(0).disk().beforeChange(change, other.set.pod(0)::losePower);
        other.scale(2);
        other.scale(1);
        other.set.pod(1).disk().beforeChange(change, other.set.pod(1)::losePower);
        other.scale(2);
      }
    }
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("pods.seeds", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void scalingKeepsAllWritesDespiteOneMishapAtATime(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (Store other = new Store(seed)) {
      SimStatefulSet pods = other.set;
      pods.setFailurePercent(random.nextInt(10));
      other.scale(random.nextInt(1, 6));
      for (int step = 0; step < 8; step++) {
        int before = pods.pods().size();
        int after = random.nextInt(1, 6);
        SimMember victim = pods.pod(random.nextInt(before));
        pods.scale(after);
        switch (random.nextInt(before < 3 ? 2 : 4)) {
          case 0 -> pods.delete(victim);
          case 1 -> { // The operator chooses another size before this one is reached.
            other.world.sleep(random.nextLong(15 * World.SECOND));
            after = random.nextInt(1, 6);
          }
          case 2 -> victim.losePower();
          default -> other.loseVolume(victim);
        }
        other.scale(after);
      }
    }
  }

  /** A StatefulSet whose pods must have all acknowledged writes whenever they become ready. */
  private static final class Store implements MemberListener, AutoCloseable {
    final World world;
    final SimMembers machines;
    final SimStatefulSet set;
    final Map<SimMember, Exit> refusals = new HashMap<>();
    long writes;

    Store(long seed) {
      world = new World(seed, Set.of("small-limits"));
      machines = new SimMembers(world);
      set = new SimStatefulSet(machines);
      machines.addListener(this);
    }

    @Override
    public void onReady(MemberProcess process) {
      assertThat(context(process.member()).state().events().currentRevision())
          .as("revision of %s", process)
          .isGreaterThan(writes);
    }

    @Override
    public void onExited(MemberProcess process, Exit exit) {
      if (exit.reason() == Exit.Reason.REFUSED) {
        refusals.put(process.member(), exit);
      }
    }

    /** Waits until exactly this many pods run and vote, and writes once. */
    void scale(int replicas) {
      set.scale(replicas);
      assertThat(world.await(this::isSettled, 5 * MINUTE)).as("%d voters", replicas).isTrue();
      PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
      world.join(context(set.pod(0)).router().propose(KvCommand.newBuilder().setPut(put)));
      writes++;
    }

    void pause() {
      set.scale(0);
      assertThat(world.await(this::isSettled, MINUTE / 4)).isTrue();
    }

    void restoreFromOwnVolume(SimMember pod) {
      world.join(pod.restore(pod.disk().copy(), List.of(pod)));
    }

    void loseVolume(SimMember pod) {
      pod.crash();
      pod.wipe();
    }

    String awaitRefusal(int ordinal) {
      SimMember pod = set.pod(ordinal);
      refusals.clear();
      assertThat(world.await(() -> refusals.containsKey(pod), 3 * MINUTE)).isTrue();
      return String.valueOf(refusals.get(pod));
    }

    private boolean isSettled() {
      return machines.all().stream()
          .allMatch(
              pod -> set.pods().contains(pod) ? pod.isReady() && knowsAllVoters(pod) : !pod.isUp());
    }

    private boolean knowsAllVoters(SimMember pod) {
      Membership known = context(pod).node().status().committedMembership();
      return !known.isJoint()
          && known.learners().isEmpty()
          && known.voters().size() == set.pods().size();
    }

    private static MemberContext context(SimMember pod) {
      return pod.engine().orElseThrow().context();
    }

    @Override
    public void close() {
      world.close();
    }
  }
}
