package io.balsa.examples.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EventDelaysTest {
  private final EventDelays delays = new EventDelays(2);

  @Test
  void recordsWriteOnceAllWatchersHaveItsEvent() {
    delays.written(10, System.nanoTime());
    delays.arrived(10);
    assertThat(delays.latency().count()).isZero();

    delays.arrived(10);
    assertThat(delays.latency().count()).isOne();
  }

  @Test
  void recordsWriteWhoseEventsArriveBeforeItsResponse() {
    long start = System.nanoTime();
    delays.arrived(10);
    delays.arrived(10);
    assertThat(delays.latency().count()).isZero();

    delays.written(10, start);
    assertThat(delays.latency().count()).isOne();
  }
}
