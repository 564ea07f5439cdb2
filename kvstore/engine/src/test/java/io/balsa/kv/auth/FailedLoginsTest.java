package io.balsa.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.auth.FailedLogins.Attempt;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.LimitException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FailedLoginsTest {
  private enum Outcome {
    AT_ONCE,
    LATE,
    UNCHECKED
  }

  private long now = -5;
  private final FailedLogins failures = new FailedLogins(() -> now);

  private boolean isChecked(String host, String user, String password) {
    try {
      failures.admit(Attempt.of(new ClientId("", host), user, password));
      return true;
    } catch (LimitException refused) {
      return false;
    }
  }

  private Outcome fail(String host, String user, String password) {
    if (!isChecked(host, user, password)) {
      return Outcome.UNCHECKED;
    }
    boolean isLate = failures.add(Attempt.of(new ClientId("", host), user, password), null);
    return isLate ? Outcome.LATE : Outcome.AT_ONCE;
  }

  @Test
  void clientThatWaitsForItsAnswersIsSlowedButShutsNobodyOut() {
    List<Outcome> outcomes = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      outcomes.add(fail("a", "ada", "guess " + i));
      assertThat(isChecked("a", "ada", "right")).isTrue();
      now += outcomes.getLast() == Outcome.LATE ? FailedLogins.DELAY.toNanos() : 0;
    }
    assertThat(outcomes.subList(0, 3)).containsOnly(Outcome.AT_ONCE);
    assertThat(outcomes.subList(3, 100)).containsOnly(Outcome.LATE);
  }

  @Test
  void clientThatDoesNotWaitGetsOneGuessPerSecondAndAffectsOnlyItsAddress() {
    int checked = 0;
    for (int i = 0; i < 6000; i++) {
      checked += fail("a", "ada", "guess " + i) == Outcome.UNCHECKED ? 0 : 1;
      now += Duration.ofMillis(10).toNanos();
    }
    assertThat(checked).isBetween(60, 70);
    assertThat(isChecked("b", "ada", "right")).isTrue();
    assertThat(isChecked("a", "bob", "right")).isTrue();
    now += Duration.ofSeconds(1).toNanos();
    assertThat(isChecked("a", "ada", "right")).isTrue();
  }

  @Test
  void onePasswordForManyUsersIsLimitedToo() {
    int checked = 0;
    for (int i = 0; i < 2 * FailedLogins.BUCKETS_MAX; i++) {
      checked += fail("a", "user " + i, "guess") == Outcome.UNCHECKED ? 0 : 1;
    }
    assertThat(checked).isEqualTo(50);
  }

  @Test
  void manyClientsWithAnOutdatedPasswordShutNobodyOut() {
    fail("proxy", "ada", "old");
    for (int i = 0; i < 1000; i++) {
      assertThat(fail("proxy", "ada", "old")).isEqualTo(Outcome.LATE);
    }
    assertThat(isChecked("proxy", "ada", "new")).isTrue();
  }

  @Test
  void oldestFailuresMakeRoom() {
    fail("a", "ada", "old");
    for (int i = 0; i < FailedLogins.BUCKETS_MAX; i++) {
      fail("host " + i, "ada", "old");
    }
    assertThat(fail("a", "ada", "old")).isEqualTo(Outcome.AT_ONCE);
  }
}
