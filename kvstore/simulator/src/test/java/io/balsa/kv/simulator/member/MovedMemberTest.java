package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests members that move to new URLs, in the cases that the random runs of {@code Relocations} don't cover. */
@Tag("slow")
final class MovedMemberTest {
  private static final long MINUTE = 60 * World.SECOND;

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final SimMember a = machines.create("a");
  private final SimMember b = machines.create("b");
  private final SimMember c = machines.create("c");
  private final SimMember target = machines.create("target");

  @Test
  void onlyMemberMovesWithoutADeclaration() {
    bootstrap(a);
    target.copyDiskFrom(a);
    target.start(List.of("--name=a"));

    assertListedAtItsMachine(target);
  }

  @Test
  void copyThatAdvertisesNothingIsRecognizedByItsListenUrls() {
    bootstrap(a, b, c);
    target.copyDiskFrom(a);
    MemberProcess copy =
        target.start(
            List.of("--initial-advertise-peer-urls=", "--listen-peer-urls=http://localhost:2380"));

    assertThat(world.await(copy.exited()::isDone, MINUTE)).isTrue();
    assertThat(copy.exited().join().message())
        .contains("last ran at http://a:2380", "Set --initial-advertise-peer-urls");
  }

  @Test
  void emptiedMemberMovesAndIsRefilled() {
    bootstrap(a, b, c);
    a.crash();
    target.start(
        List.of(
            "--name=a",
            cluster(target, b),
            "--balsa-moved-from=" + a.peerUrl(),
            "--balsa-refill-empty-directory"));

    assertListedAtItsMachine(target);
  }

  @Test
  void twoMembersExchangeTheirAddresses() {
    bootstrap(a, b, c);
    target.copyDiskFrom(a);
    a.copyDiskFrom(b);
    b.copyDiskFrom(target);
    String declaration = "--balsa-moved-from=" + a.peerUrl() + "," + b.peerUrl();
    a.start(List.of("--name=b", cluster(b, a), declaration, "--initial-cluster-state=existing"));
    b.start(List.of("--name=a", cluster(b, a), declaration, "--initial-cluster-state=existing"));

    assertListedAtItsMachine(a);
    assertListedAtItsMachine(b);
  }

  /** Both a and b move. The flags of b have only a's former URL, and those of a list b under a new name that a's log lacks. */
  @Test
  void memberFindsAPeerThatHasMovedUnderANewName() {
    bootstrap(a, b, c);
    SimMember renamed = machines.create("renamed");
    renamed.copyDiskFrom(b);
    target.copyDiskFrom(a);
    List.of(a, b, c).forEach(SimMember::crash);
    renamed.start(
        List.of(
            SimMembers.initialCluster(List.of(a, renamed, c)),
            "--balsa-moved-from=" + b.peerUrl()));
    target.start(
        List.of(
            SimMembers.initialCluster(List.of(target, renamed, c)),
            "--balsa-moved-from=" + a.peerUrl()));

    assertListedAtItsMachine(target);
    assertListedAtItsMachine(renamed);
  }

  /** Each of a and b lists the other's former URL, and c is down. One corrected flag suffices. */
  @Test
  void correctedFlagConnectsMembersThatHaveMovedUnawareOfEachOther() {
    bootstrap(a, b, c);
    SimMember second = machines.create("second");
    target.copyDiskFrom(a);
    second.copyDiskFrom(b);
    List.of(a, b, c).forEach(SimMember::crash);
    String declaration = "--balsa-moved-from=" + a.peerUrl() + "," + b.peerUrl();
    target.start(List.of("--name=a", cluster(target, b), declaration));
    second.start(List.of("--name=b", cluster(a, second), declaration));
    assertThat(world.await(second::isReady, MINUTE)).isFalse();

    second.crash();
    second.start(List.of("--name=b", cluster(target, second), declaration));

    assertListedAtItsMachine(target);
    assertListedAtItsMachine(second);
  }

  @Test
  void emptiedMemberMovesWhileItsPeersAreDown() {
    bootstrap(a, b, c);
    List.of(a, b, c).forEach(SimMember::crash);
    target.start(
        List.of(
            "--name=a",
            cluster(target, b),
            "--balsa-moved-from=" + a.peerUrl(),
            "--balsa-refill-empty-directory"));
    assertThat(world.await(() -> target.engine().isPresent(), MINUTE)).isTrue();
    List.of(b, c).forEach(SimMember::restart);
    assertThat(world.await(() -> !target.isUp(), MINUTE)).isTrue();
    target.restart();

    assertListedAtItsMachine(target);
  }

  /** A directory that was just converted or restored hasn't recorded its URLs yet. Only the members in its identity reveal a copy. */
  @Test
  void copyWithoutALocationIsRecognizedByItsMembers() {
    bootstrap(a, b, c);
    DataDirectory.open(
            target.disk().files(), SimMember.DATA_DIR, a.identity().orElseThrow(), Optional.empty())
        .close();
    MemberProcess copy = target.start(List.of("--name=a"));

    assertThat(world.await(copy.exited()::isDone, MINUTE)).isTrue();
    assertThat(copy.exited().join().message()).contains("last ran at http://a:2380");
  }

  private static String cluster(SimMember ofA, SimMember ofB) {
    return "--initial-cluster=a=%s,b=%s,c=http://c:2380".formatted(ofA.peerUrl(), ofB.peerUrl());
  }

  private void bootstrap(SimMember... members) {
    Stream.of(members)
        .forEach(member -> member.start(List.of(SimMembers.initialCluster(List.of(members)))));
    Stream.of(members).forEach(this::assertListedAtItsMachine);
    world.sleep(World.SECOND);
  }

  private void assertListedAtItsMachine(SimMember member) {
    assertThat(world.await(member::isReady, MINUTE)).isTrue();
    NodeStatus status = member.engine().orElseThrow().context().node().status();
    assertThat(status.committedMembership().endpoints())
        .containsEntry(status.self(), member.peerUrl());
  }
}
