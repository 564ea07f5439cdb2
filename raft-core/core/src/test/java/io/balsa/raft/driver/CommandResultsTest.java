package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class CommandResultsTest {
  /** Without progress per command, {@link StallDetector} would report a long batch of short commands, for example after a restart. */
  @Test
  void eachCommandCountsAsProgress() {
    AtomicInteger steps = new AtomicInteger();
    CommandResults<String> results =
        new CommandResults<>(2, steps::incrementAndGet, steps::incrementAndGet);
    results.add("applied");
    assertThat(steps).hasValue(1);
    results.refuse("refused");
    assertThat(steps).hasValue(2);
  }
}
