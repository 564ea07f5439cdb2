package io.balsa.raft.testkit.careless;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.world.World;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which losses the oracle of the careless operator accepts after a rollback. */
final class SiteTest {
  @ParameterizedTest
  @CsvSource({
    "1, 1, 1, false",
    "3, 3, 0, false",
    "3, 3, 2, true",
    "3, 3, 3, false",
    "5, 3, 2, true",
    "5, 3, 3, false",
    "5, 5, 4, true",
    "5, 5, 5, false"
  })
  void onlyASparedVoterCanBringBackTheHistoryFromBeforeARollback(
      int hosts, int voters, int rolledBack, boolean isExcused) {
    try (World world = new World(1)) {
      Site site = new Site(new Lab(world), "A", hosts);
      site.excuses.onVoters(
          "x", site.running().stream().limit(voters).map(machine -> machine.name).toList());
      site.answers.expect(site.running().get(0), "x", "a ").accept("a ");

      site.onRollback(site.running().subList(0, rolledBack));

      assertThat(site.excuses.explainsLoss("x", "a b ", "a ")).isEqualTo(isExcused);
    }
  }
}
