package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The rescue that docs/store/replace-member.md describes under "Older copies of disks". */
final class OutvotedMemberTest {
  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final List<SimMember> members = Stream.of("a", "b", "c").map(machines::create).toList();
  private final SimMember newest = members.get(0);
  private final List<SimMember> others = members.subList(1, 3);

  @Test
  void writesThatTheMajorityHasLostCanBeRestoredAfterSeveralRepairs() throws IOException {
    members.forEach(member ->
        member.start(
            List.of(
                SimMembers.initialCluster(members),
                "--snapshot-count=1",
                "--snapshot-catchup-entries=0")));
    awaitReady(members);
    Map<SimMember, MemoryDisk> images =
        others.stream().collect(Collectors.toMap(member -> member, member -> member.disk().copy()));
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
    world.join(context(newest).router().propose(KvCommand.newBuilder().setPut(put)));
    world.sleep(2 * World.SECOND);
    members.forEach(SimMember::crash);
    images.forEach((member, image) -> member.disk().restore(image));
    others.forEach(SimMember::restart);
    awaitReady(others);

    assertThat(world.join(newest.restart().exited()).message()).contains("may be lost");
    newest.restart();
    awaitReady(members);
    assertThat(context(newest).state().events().currentRevision()).isEqualTo(1);

    for (int repair = 0; repair < 2; repair++) {
      newest.crash();
      assertThat(newest.disk().flipBit(file -> file.endsWith("log/identity"))).isPresent();
      world.sleep(301 * World.SECOND);
      newest.restart();
      awaitReady(members);
    }

    assertThat(findings()).contains("data-kept");
    assertThat(filesSetAside().files()).anyMatch(file -> file.endsWith("log/identity"));
    SimMember rescue = machines.create("rescue");
    assertThat(world.join(rescue.restore(filesSetAside(), List.of(rescue))).savedRevision())
        .isEqualTo(2);

    for (Path file : newest.disk().copy().files()) {
      String[] around = file.toString().split("(?<=\\.kept-1)/", 2);
      if (around.length == 2) {
        newest.disk().files().deleteAll(Path.of(around[0]));
      }
    }
    world.sleep(10 * World.SECOND);
    assertThat(findings()).doesNotContain("data-kept");
  }

  private List<String> findings() {
    HealthReport report = world.join(others.getFirst().engine().orElseThrow().health());
    return report.getFindingsList().stream().map(Finding::getCause).toList();
  }

  /** A repair leaves its folders inside {@code state} if that is a mount point. */
  @Test
  void restoreDoesNotCopyTheFoldersOfEarlierRepairs() throws IOException {
    newest.start(List.of(SimMembers.initialCluster(List.of(newest))));
    awaitReady(List.of(newest));
    newest.crash();
    MemoryDisk source = newest.disk().copy();
    Path identity =
        source.files().stream()
            .filter(file -> file.endsWith("balsa/identity"))
            .findAny()
            .orElseThrow();
    Path kept = identity.resolveSibling("state/state.kept-1");
    source.createDirectories(kept);
    source.replace(kept, "former", new byte[1]);

    SimMember restored = machines.create("restored");
    world.join(restored.restore(source, List.of(restored)));

    assertThat(restored.disk().copy().files())
        .filteredOn(file -> file.startsWith("/data"))
        .isNotEmpty()
        .noneMatch(file -> file.endsWith("former"));
  }

  private MemoryDisk filesSetAside() throws IOException {
    MemoryDisk all = newest.disk().copy();
    MemoryDisk kept = new MemoryDisk();
    for (Path file : all.files()) {
      Path former = Path.of(file.toString().replace(".kept-1", ""));
      if (!former.equals(file)) {
        kept.createDirectories(former.resolveSibling(""));
        kept.replace(former, all.content(file));
      }
    }
    return kept;
  }

  private void awaitReady(List<SimMember> awaited) {
    assertThat(world.await(() -> awaited.stream().allMatch(SimMember::isReady), 60 * World.SECOND))
        .isTrue();
  }

  private static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
