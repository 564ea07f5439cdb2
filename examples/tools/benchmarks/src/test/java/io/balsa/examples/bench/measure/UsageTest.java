package io.balsa.examples.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class UsageTest {

  @Test
  void deferredWorkIsIncluded() {
    Iterator<Long> micros = LongStream.of(0, 150_000, 250_000, 260_000, 270_000).iterator();
    assertThat(Usage.whenIdle(() -> Optional.of(new Usage(micros.next(), 0)), Duration.ofHours(1)))
        .contains(new Usage(260_000, 0));
  }

  @Test
  void busyProcessesAreAwaitedOnlyUntilTheTimeout() {
    AtomicLong micros = new AtomicLong();
    assertThat(
            Usage.whenIdle(
                () -> Optional.of(new Usage(micros.addAndGet(200_000), 0)), Duration.ofMillis(1)))
        .isPresent();
  }
}
