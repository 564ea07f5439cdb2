package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CompilerAdviceTest {
  private final List<String> log = new ArrayList<>();
  private Duration used = Duration.ZERO;
  private final CompilerAdvice advice = new CompilerAdvice(() -> used, log::add);

  @Test
  void burstsGiveNoAdvice() {
    useCpuSecondsPerMinute(100, 100, 100, 100, 5, 100, 100, 100, 100, 5);
    assertThat(log).isEmpty();
  }

  @Test
  void lastingLoadGivesAdviceOnce() {
    useCpuSecondsPerMinute(30, 30, 30, 30, 30, 0, 30, 30, 30, 30, 30);
    assertThat(log).singleElement().asString().contains("BALSA_JIT=full");
  }

  private void useCpuSecondsPerMinute(int... minutes) {
    for (int seconds : minutes) {
      used = used.plusSeconds(seconds);
      advice.run();
    }
  }
}
