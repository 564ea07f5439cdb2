package io.balsa.raft.testkit.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which losses the oracle of the careless operator accepts after a rollback. */
final class ExcusesTest {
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
    List<String> all = List.of("n1", "n2", "n3", "n4", "n5").subList(0, hosts);
    Chain earlier = Chain.EMPTY.then(new Command(1, "x", 1, 1));
    Chain later = earlier.then(new Command(1, "x", 2, 1));
    Excuses excuses = new Excuses();
    excuses.onVoters("x", all.subList(0, voters));

    excuses.onRollbacks(all.subList(0, rolledBack), all, Map.of("x", earlier));

    assertThat(excuses.explainsLoss("x", later, earlier)).isEqualTo(isExcused);
  }
}
