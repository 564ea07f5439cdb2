package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.maintenance.LeadershipMover;
import io.balsa.kv.request.MemberContext;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The flag {@code --balsa-leader-priority}, and how {@code move-leader} overrides it. */
@Tag("slow")
final class LeaderPriorityTest {
  private static final long PATIENCE = 30 * World.SECOND;

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final SimMember a = machines.create("a");
  private final SimMember b = machines.create("b");
  private final SimMember c = machines.create("c");

  @Test
  void highestPriorityLeadsUnlessAnOperatorHasMovedTheLeader() {
    start(a, 0);
    start(b, 1);
    start(c, 2);
    assertSettlesAt(c);

    world.join(LeadershipMover.to(context(a).self(), context(c), null));
    assertSettlesAt(a);

    c.crash();
    start(c, 2);
    assertSettlesAt(a);

    c.crash();
    start(c, 0);
    assertSettlesAt(b);
  }

  private void start(SimMember member, int priority) {
    member.start(
        List.of(SimMembers.initialCluster(machines.all()), "--balsa-leader-priority=" + priority));
  }

  private void assertSettlesAt(SimMember member) {
    world.sleep(PATIENCE);
    assertThat(context(member).node().status().isLeader()).as("%s leads", member.name()).isTrue();
  }

  private static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
