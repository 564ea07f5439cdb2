package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class HeapTrimmerTest {
  private static final Duration PAUSE = Duration.ofMillis(100);

  private long heap = 100;
  private long heapAfterCollection = 100;
  private long now;
  private int collections;
  private final HeapTrimmer trimmer = new HeapTrimmer(() -> heap, this::collect, () -> now);

  private void collect() {
    collections++;
    heap = heapAfterCollection;
    now += PAUSE.toNanos();
  }

  private void checkAfter(Duration time) {
    now += time.toNanos();
    trimmer.run();
  }

  @Test
  void smallHeapIsNeverCollected() {
    heap = 150;
    checkAfter(Duration.ofDays(1));
    assertThat(collections).isZero();
  }

  @Test
  void growingHeapIsCollectedOnlyAsOftenAsThePausesAllow() {
    heap = 151;
    checkAfter(Duration.ofSeconds(1));
    assertThat(collections).isEqualTo(1);

    heap = 400;
    checkAfter(PAUSE.multipliedBy(HeapTrimmer.PAUSE_FACTOR - 1));
    assertThat(collections).isEqualTo(1);
    checkAfter(PAUSE);
    assertThat(collections).isEqualTo(2);
  }

  @Test
  void heapWithLiveDataIsCollectedAgainAfterTheRetryInterval() {
    heap = 300;
    heapAfterCollection = 300;
    checkAfter(Duration.ofSeconds(1));
    checkAfter(HeapTrimmer.RETRY_INTERVAL.minusSeconds(1));
    assertThat(collections).isEqualTo(1);

    heapAfterCollection = 100;
    checkAfter(Duration.ofSeconds(1));
    assertThat(heap).isEqualTo(100);
    checkAfter(Duration.ofDays(1));
    assertThat(collections).isEqualTo(2);
  }
}
