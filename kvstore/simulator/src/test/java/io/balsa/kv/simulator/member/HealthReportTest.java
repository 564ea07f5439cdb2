package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the health report collects the members' views over a faulty network. */
@Tag("slow")
final class HealthReportTest {
  private static final long MINUTE = 60 * World.SECOND;

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final List<SimMember> members = Stream.of("a", "b", "c").map(machines::create).toList();

  @BeforeEach
  void start() {
    members.forEach(member -> member.start(List.of(SimMembers.initialCluster(members))));
    assertThat(world.await(() -> members.stream().allMatch(SimMember::isReady), MINUTE)).isTrue();
  }

  @Test
  void viewTravelsThroughThirdMemberOrIsUnknown() {
    machines.network().cut(List.of(new Link("a", "c"), new Link("c", "a")), MINUTE);
    assertThat(ask().getFindingsList())
        .map(Finding::getCause)
        .doesNotContain("member-unreachable", "member-hung", "peer-port-closed");

    machines.network().cut(List.of(new Link("b", "c"), new Link("c", "b")), MINUTE);
    assertThat(ask().getFindings(0).getMembersList()).containsExactly("c");
  }

  /** The peers first keep their connections, then close them as silent, and then fail to open new ones. */
  @Test
  void pausedMemberIsHungInEveryReport() {
    world.sleep(5 * World.SECOND);
    members.get(2).process().orElseThrow().runtime().pause(MINUTE);

    List<CompletableFuture<HealthReport>> reports = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      world.sleep(World.SECOND / 2);
      reports.add(members.get(0).engine().orElseThrow().health());
    }

    assertThat(reports)
        .map(report -> world.join(report).getFindings(0).getCause())
        .containsOnly("member-hung");
  }

  private HealthReport ask() {
    world.sleep(World.SECOND);
    CompletableFuture<HealthReport> report = members.get(0).engine().orElseThrow().health();
    assertThat(world.await(report::isDone, 4 * World.SECOND)).isTrue();
    return report.join();
  }
}
