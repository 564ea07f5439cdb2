package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.LeaseRecord;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The leases 1 and 2 were copied by a promotion with a hold, and lease 3 was granted later. All have a TTL of 10 s. */
final class LeaseHoldTest {
  private static final long PROMOTION = 40;

  private LeaseExpiryQueue queue = lead(PROMOTION, 0);

  private static LeaseExpiryQueue lead(long promotion, long now) {
    LeaseExpiryQueue loaded = new LeaseExpiryQueue(1, LeaseConfig.of(Duration.ofSeconds(1)), now);
    loaded.promote(
        List.of(
            new LeaseRecord(1, 10, 0, promotion),
            new LeaseRecord(2, 10, 0, promotion),
            new LeaseRecord(3, 10, 0, promotion + 1),
            new LeaseRecord(LeaseHold.ID, LeaseHold.TTL.toSeconds(), 0, promotion)),
        0,
        now);
    return loaded;
  }

  private void renew(long id, long now) {
    TrackedLease lease = Objects.requireNonNull(queue.get(id));
    queue.expireIfOverdue(lease, now);
    assertThat(lease.isExpired).as("lease %d has expired", id).isFalse();
    queue.renew(lease, now);
  }

  private List<Long> expiredAt(long now) {
    return queue.expiredBatch(now).stream().map(SeenLease::getId).sorted().toList();
  }

  @Test
  void copiedLeasesOutlastTheirTtlUntilTheHoldEnds() {
    assertThat(expiredAt(3_600_000)).containsExactly(3L);
    renew(2, 3_600_000);

    assertThat(queue.remove(LeaseHold.ID)).isEmpty();

    assertThat(expiredAt(3_601_000)).containsExactly(1L, 3L);
    assertThat(expiredAt(3_611_000)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void leaseExpiresOnlyIfACompleteRoundHasLeftItOverdue() {
    renew(LeaseHold.ID, 1_000);
    renew(1, 1_100);
    assertThat(expiredAt(60_000)).containsExactly(3L);
    renew(LeaseHold.ID, 60_000); // This round took longer than the TTL.
    assertThat(expiredAt(60_000)).containsExactly(3L);

    renew(1, 60_100);
    renew(LeaseHold.ID, 60_200);

    assertThat(expiredAt(600_000)).containsExactly(2L, 3L);
  }

  @Test
  void overdueLeasesCountAsUnattendedAfterAMinuteWithoutARound() {
    renew(LeaseHold.ID, 1_000);
    assertThat(expiredAt(30_000)).containsExactly(3L);
    assertThat(queue.countUnattended(60_000)).isZero();
    assertThat(queue.countUnattended(61_000)).isEqualTo(2);
  }

  @Test
  void importedLeasesAreNotHeld() {
    queue = lead(0, 0);
    assertThat(expiredAt(60_000)).containsExactly(1L, 2L, 3L);
  }
}
