package io.balsa.examples.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.history.Completion.Type;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.workload.LeaseStep;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Detects violations of lease guarantees. */
final class LeaseCheckerTest {
  private static final long HOURS = TimeUnit.HOURS.toNanos(9);
  private static final Version BOUND = new Version("v", 2, 2, 1, 7);

  private final HistoryBuilder story = new HistoryBuilder();

  private Verdict check() {
    return LeaseChecker.check(story.operations(), story.eventHistory(), HOURS, 0);
  }

  /** @param ttlSeconds 0 for a lease that expires immediately, because no time passes in these tests */
  private void granted(long ttlSeconds) {
    Operation grant = story.begin(new LeaseStep.Grant(7, ttlSeconds));
    story.end(grant, new LeaseStep.Ttl(ttlSeconds));
    story.happened(2, new KvEvent(2, "k", Optional.of(BOUND), Optional.empty()));
  }

  @Test
  void acceptsDeletionAtExpiry() {
    granted(0);
    story.happened(3, HistoryBuilder.delete("k", 3, BOUND));
    assertThat(check().violations()).isEmpty();
    assertThat(check().checked()).isEqualTo(1);
  }

  @Test
  void detectsEarlyExpiry() {
    granted(60);
    story.happened(3, HistoryBuilder.delete("k", 3, BOUND));
    assertThat(check().violations()).singleElement().asString().startsWith("early by");
  }

  @Test
  void acceptsEarlyEndAfterRevoke() {
    granted(60);
    story.end(story.begin(new LeaseStep.Revoke(7)), Type.INFO);
    story.happened(3, HistoryBuilder.delete("k", 3, BOUND));
    assertThat(check().violations()).isEmpty();
  }

  @Test
  void keepAliveExtendsLease() {
    granted(0);
    story.end(story.begin(new LeaseStep.KeepAlive(7)), new LeaseStep.Ttl(60));
    story.happened(3, HistoryBuilder.delete("k", 3, BOUND));
    assertThat(check().violations()).singleElement().asString().startsWith("early by");
  }

  @Test
  void detectsRevivedLease() {
    granted(0);
    story.happened(3, HistoryBuilder.delete("k", 3, BOUND));
    story.end(story.begin(new LeaseStep.KeepAlive(7)), new LeaseStep.Ttl(60));
    assertThat(check().violations()).singleElement().asString().startsWith("revived");
  }

  @Test
  void detectsLeaseThatNeverExpires() {
    granted(2);
    assertThat(check().violations()).singleElement().asString().startsWith("never expired");
  }
}
