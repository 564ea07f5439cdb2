package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RetentionPolicyTest {

  /** Checks a policy every 6 minutes. The revision grows by one per minute, starting from 1000. */
  private static List<String> compactions(RetentionPolicy policy, int minutes) {
    List<String> compactions = new ArrayList<>();
    for (int minute = 6; minute <= minutes; minute += 6) {
      long now = Duration.ofMinutes(minute).toNanos();
      long revision = policy.revisionToCompact(now, 1000 + minute);
      if (revision > 0) {
        compactions.add(minute + ": " + revision);
        policy.onCompacted(now);
      }
    }
    return compactions;
  }

  @Test
  void historyOfOneHourIsCompactedOncePerHour() {
    RetentionPolicy policy = new PeriodicRetention(Duration.ofHours(1));
    assertThat(policy.checkInterval()).isEqualTo(Duration.ofMinutes(6));
    assertThat(compactions(policy, 200)).containsExactly("66: 1006", "126: 1066", "186: 1126");
  }

  @Test
  void historyOfThreeHoursIsCompactedOncePerHour() {
    RetentionPolicy policy = new PeriodicRetention(Duration.ofHours(3));
    assertThat(policy.checkInterval()).isEqualTo(Duration.ofMinutes(6));
    assertThat(compactions(policy, 310)).containsExactly("186: 1006", "246: 1066", "306: 1126");
  }

  @Test
  void failedCompactionIsDueAgainAtNextCheck() {
    RetentionPolicy policy = new PeriodicRetention(Duration.ofSeconds(10));
    assertThat(policy.revisionToCompact(0, 5)).isZero();
    assertThat(policy.revisionToCompact(Duration.ofSeconds(10).toNanos(), 9)).isEqualTo(5);
    assertThat(policy.revisionToCompact(Duration.ofSeconds(11).toNanos(), 9)).isEqualTo(5);
  }

  @Test
  void numberOfRevisionsIsLimited() {
    RetentionPolicy policy = new RevisionRetention(100);
    assertThat(policy.checkInterval()).isEqualTo(Duration.ofMinutes(5));
    assertThat(policy.revisionToCompact(0, 90)).isZero();
    assertThat(policy.revisionToCompact(0, 250)).isEqualTo(150);
  }

  @Test
  void retentionOfZeroDisablesCompaction() {
    assertThat(AutoCompactionConfig.OFF.policy()).isEmpty();
    assertThatThrownBy(() -> new AutoCompactionConfig(Duration.ofMillis(1), 0))
        .isInstanceOf(UsageException.class);
  }
}
