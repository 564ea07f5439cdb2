package io.balsa.examples.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ChurnTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private final CountDownLatch testEnded = new CountDownLatch(1);

  @AfterEach
  void releaseThread() {
    testEnded.countDown();
  }

  /** Returns a churn that is stuck after 200 attempts. */
  private Churn churn(LongPredicate fails) {
    CountDownLatch stuck = new CountDownLatch(1);
    try (Churn churn =
        new Churn(
            "keys",
            Duration.ZERO,
            n -> {
              if (n == 200) {
                stuck.countDown();
                Await.opens(testEnded, DEADLINE);
              } else if (fails.test(n)) {
                throw new IllegalStateException("refused");
              }
            })) {
      assertThat(Await.opens(stuck, DEADLINE)).isTrue();
      return churn;
    }
  }

  @Test
  void rareFailuresAreTolerated() {
    assertThat(churn(n -> n == 7).hasHappened()).isTrue();
  }

  @Test
  void frequentFailuresAreReported() {
    Churn churn = churn(n -> n % 50 == 0);
    assertThat(churn.hasHappened()).isFalse();
    assertThat(churn.toString()).contains("196, and 4 failed", "refused");
  }

  @Test
  void churnThatIsStuckSinceTheMarkHasNotHappened() {
    Churn churn = churn(n -> false);
    churn.mark();
    assertThat(churn.hasHappened()).isFalse();
  }
}
