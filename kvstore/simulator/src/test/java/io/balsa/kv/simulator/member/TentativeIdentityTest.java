package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member chooses its ids while its peers are down, and they turn out to be wrong. */
@Tag("slow")
final class TentativeIdentityTest {
  private static final long MINUTE = 60 * World.SECOND;
  private static final String REFILL = "--balsa-refill-empty-directory";
  private static final String TOKEN = "--initial-cluster-token=production";

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final List<SimMember> members = Stream.of("a", "b", "c").map(machines::create).toList();
  private final SimMember late = members.get(0);
  private final List<SimMember> others = members.subList(1, 3);
  private final String cluster = SimMembers.initialCluster(members);

  /** The flags yield other ids than the cluster has, as after a restore or a replacement. */
  @Test
  void emptiedMemberTakesItsIdsFromTheCluster() {
    members.forEach(member -> member.start(List.of(cluster, "--initial-cluster-token=other")));
    awaitReady(members);
    MemberId id = late.identity().orElseThrow().member();
    members.forEach(SimMember::crash);
    late.wipe();

    assertThat(errorAfterStartingFirst()).contains(REFILL);
    assertThat(world.join(late.restart().exited()).message()).contains(REFILL);
    late.start(List.of(cluster, REFILL));

    awaitReady(members);
    assertThat(late.identity().orElseThrow().member()).isEqualTo(id);
  }

  /** Without these two files, a member with data looks like one that has never joined a cluster. */
  @Test
  void memberThatTakesOtherIdsKeepsItsFormerData() throws IOException {
    members.forEach(member -> member.start(List.of(cluster)));
    awaitReady(members);
    late.stop(); // Flushes its state.
    assertThat(world.await(() -> !late.isUp(), MINUTE)).isTrue();
    others.forEach(SimMember::crash);
    others.forEach(SimMember::wipe);
    others.forEach(member -> member.start(List.of(cluster, TOKEN)));
    awaitReady(others);
    Disk disk = late.disk().files();
    Path files = DataDirectory.filesIn(SimMember.DATA_DIR);
    disk.delete(files.resolve("cluster"));
    disk.delete(files.resolve("members"));
    disk.replace(files.resolve("snapshots"), "received", new byte[1]);

    late.start(List.of(cluster, REFILL));

    awaitReady(members);
    assertThat(disk.list(files)).contains("log.kept-1", "state.kept-1", "snapshots.kept-1");
  }

  /** As in {@code TestInPlaceRecovery} of etcd 3.7.4. */
  @Test
  void newTokenReplacesTheClusterMemberByMember() {
    members.forEach(member -> member.start(List.of(cluster, TOKEN)));
    awaitReady(members);
    long former = late.identity().orElseThrow().clusterId();

    for (SimMember member : members) {
      member.crash();
      member.wipe();
      MemberProcess process = member.start(List.of(cluster, "--initial-cluster-token=new"));
      assertThat(world.await(process.exited()::isDone, 10 * World.SECOND))
          .as("has exited")
          .isFalse();
    }

    awaitReady(members);
    assertThat(late.identity().orElseThrow().clusterId()).isNotEqualTo(former);
  }

  /** Two emptied members would otherwise create an empty cluster beside the one with the data. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void emptiedMembersWithTheTokenOfTheirPeersExit(int count) {
    runRestoredCluster();
    List<SimMember> emptied = members.subList(0, count);
    emptied.forEach(SimMember::crash);
    emptied.forEach(SimMember::wipe);

    for (MemberProcess process : emptied.stream().map(SimMember::restart).toList()) {
      assertThat(errorOf(process)).contains("has already been bootstrapped");
    }
  }

  /** The peer has no leader. If it has joined later, it usually has no token either. */
  @ParameterizedTest
  @ValueSource(strings = {TOKEN, "--initial-cluster-state=existing"})
  void emptiedMemberExitsWhenOnePeerReturns(String flagOfPeer) {
    runRestoredCluster();
    members.forEach(SimMember::crash);
    late.wipe();
    MemberProcess process = late.restart();
    assertThat(world.await(() -> late.engine().isPresent(), MINUTE)).isTrue();

    others.get(0).start(List.of(cluster, flagOfPeer));

    assertThat(errorOf(process)).contains("has already been bootstrapped");
  }

  /** The conversion gives a partial id to a member that has missed etcd's run after a restore. */
  @Test
  void partialClusterIdIsCompletedFromThePeers() {
    others.forEach(member -> member.start(List.of(cluster)));
    awaitReady(others);
    others.forEach(SimMember::crash);
    InitialCluster flags = InitialCluster.parse(SimMembers.peerUrls(members), "etcd-cluster");
    MemberIdentity converted =
        new MemberIdentity(
            RestoredClusterId.partial(flags.clusterId()),
            flags.memberId("a"),
            "a",
            BootstrapInfo.joined(BootstrapInfo.initial(flags).members()));
    DataDirectory.open(late.disk().files(), SimMember.DATA_DIR, converted, Optional.empty())
        .close();

    assertThat(errorAfterStartingFirst()).contains("Start it again");
    late.restart();

    awaitReady(members);
  }

  /** Afterwards, the cluster has other ids than its flags yield. */
  private void runRestoredCluster() {
    members.forEach(member -> member.start(List.of(cluster, TOKEN)));
    awaitReady(members);
    members.forEach(SimMember::crash);
    var copy = late.disk().copy();
    members.forEach(member -> world.join(member.restore(copy, members)));
    members.forEach(member -> member.start(List.of(cluster, TOKEN)));
    awaitReady(members);
  }

  private String errorAfterStartingFirst() {
    MemberProcess process = late.start(List.of(cluster));
    assertThat(world.await(() -> late.engine().isPresent(), MINUTE)).isTrue();
    others.forEach(SimMember::restart);
    return errorOf(process);
  }

  private String errorOf(MemberProcess process) {
    assertThat(world.await(process.exited()::isDone, MINUTE)).as("has exited").isTrue();
    return process.exited().join().message();
  }

  private void awaitReady(List<SimMember> awaited) {
    assertThat(world.await(() -> awaited.stream().allMatch(SimMember::isReady), MINUTE)).isTrue();
  }
}
