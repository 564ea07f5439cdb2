package io.balsa.kv.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class WriteLoadTest {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final long start = System.nanoTime();

  @Test
  void hangingWriteDoesNotDelayAnOpenLoop() {
    WriteLoad.Write firstHangs =
        (writer, number) -> Await.pause(Duration.ofHours(number == 0 ? 1 : 0));
    try (WriteLoad load = WriteLoad.openLoop(2, Duration.ofMillis(1), firstHangs)) {
      assertThat(load.awaitAcknowledged(start, DEADLINE).writer()).isEqualTo(1);
    }
  }

  @Test
  void failuresAreCountedAndViolationsAreRethrown() {
    WriteLoad.Write write =
        (writer, number) -> {
          switch (number) {
            case 0, 1 -> throw new IOException("refused");
            case 2 -> throw new HarnessException("stale read");
            default -> {}
          }
        };
    try (WriteLoad load = WriteLoad.closedLoop(1, Duration.ZERO, write)) {
      load.awaitAcknowledged(start, DEADLINE);

      assertThatThrownBy(load::stop).hasMessage("stale read");
      assertThat(load.failures()).isEqualTo(Map.of("refused", 2));
    }
  }
}
