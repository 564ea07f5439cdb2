package io.balsa.raft.testkit.scenario;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The combination of failures in which a start by majority loses committed entries. {@code docs/internals/divergence.md}
 * describes this risk, so a change of the combination must also change that page.
 */
final class SecondGroupTest {
  /** n1 and n2 start the group without n3, and commit an entry. Then n2 loses its disk. */
  private static final List<String> DISK_LOST_BEFORE_LAST_VOTER_JOINED =
      List.of(
          "cluster voters=n1,n2,n3 blank=n1,n2,n3 bootstrap=majority",
          "cut n3",
          "tick n1 n2 50ms",
          "settle n1 n2",
          "tick n1 n2 3.1s",
          "settle n1 n2",
          "tick n1 election",
          "settle n1 n2",
          "propose n1 x=1",
          "settle n1 n2",
          "crash n2",
          "wipe n2",
          "heal n3");

  private static final List<String> N2_AND_N3_MEET =
      List.of("tick n2 n3 50ms", "settle", "tick n2 n3 3.1s", "settle");

  @Test
  void blankMajorityStartsSecondGroupIfFirstOneIsUnreachable() {
    assertThatThrownBy(() -> run(List.of("cut n1"), N2_AND_N3_MEET))
        .hasCauseInstanceOf(PropertyViolation.class)
        .hasStackTraceContaining("CommittedStays: 1@t1 was committed");
  }

  @Test
  void singleResponseOfExistingGroupPreventsSecondGroup() {
    run(List.of("cut n1>n2", "cut n2>n1"), N2_AND_N3_MEET);
  }

  private static void run(List<String> links, List<String> events) {
    List<String> commands = new ArrayList<>(DISK_LOST_BEFORE_LAST_VOTER_JOINED);
    commands.addAll(links);
    commands.addAll(events);
    new ScenarioRunner().run(commands);
  }
}
