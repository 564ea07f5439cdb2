package io.balsa.examples.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.workload.LockStep;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Detects violations of mutual exclusion. */
final class LockCheckerTest {
  private static final String ONE = "lock0/1";
  private static final String TWO = "lock0/2";

  private final HistoryBuilder story = new HistoryBuilder();

  private Verdict check() {
    return LockChecker.check(story.operations(), story.eventHistory());
  }

  private void acquired(String key) {
    story.end(story.begin(new LockStep.Acquire("lock0", 1)), new LockStep.Acquired(key));
  }

  private void twoQueue() {
    story.happened(2, HistoryBuilder.put(ONE, "", 2, 2, 1, Optional.empty()));
    story.happened(3, HistoryBuilder.put(TWO, "", 3, 3, 1, Optional.empty()));
  }

  @Test
  void acceptsWritesOfSuccessiveHolders() {
    twoQueue();
    acquired(ONE);
    story.happened(4, HistoryBuilder.put("kglock0", "x@" + ONE, 4, 4, 1, Optional.empty()));
    story.happened(5, HistoryBuilder.delete(ONE, 5, HistoryBuilder.version("", 2, 2, 1)));
    acquired(TWO);
    story.happened(
        6,
        HistoryBuilder.put(
            "kglock0",
            "y@" + TWO,
            4,
            6,
            2,
            Optional.of(HistoryBuilder.version("x@" + ONE, 4, 4, 1))));
    assertThat(check().violations()).isEmpty();
    assertThat(check().checked()).isEqualTo(4);
  }

  @Test
  void detectsWriteOfWaitingClient() {
    twoQueue();
    story.happened(4, HistoryBuilder.put("kglock0", "x@" + TWO, 4, 4, 1, Optional.empty()));
    assertThat(check().violations())
        .singleElement()
        .asString()
        .contains("wasn't written by the holder");
  }

  @Test
  void detectsLockGrantedToWaitingClient() {
    twoQueue();
    acquired(TWO);
    assertThat(check().violations()).singleElement().asString().contains("never held the lock");
  }
}
