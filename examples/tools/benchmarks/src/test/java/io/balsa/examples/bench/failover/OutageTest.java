package io.balsa.examples.bench.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.WriteLoad;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Calculation of outages. */
class OutageTest {
  private static final int VICTIM = 0;
  private static final int OTHER = 1;
  private static final long FAULT = 1_000;
  private static final long END = 2_000;

  @Test
  void silenceIsLongestTimeWithoutAcknowledgement() {
    Outage outage =
        outage(
            put(OTHER, 900, 990, true),
            put(OTHER, 990, 1_100, true),
            put(OTHER, 1_100, 1_700, true),
            put(OTHER, 1_700, 1_800, true));

    assertThat(outage.silenceNanos()).isEqualTo(600);
  }

  @Test
  void unfinishedSilenceLastsUntilEndOfMeasurement() {
    assertThat(outage(put(OTHER, 990, 1_100, true)).silenceNanos()).isEqualTo(900);
    assertThat(outage().silenceNanos()).isEqualTo(END - FAULT);
  }

  @Test
  void ignoresFailuresAtStoppedMember() {
    assertThat(outage(put(VICTIM, 1_001, 1_002, false)).failed()).isZero();
    assertThat(outage(put(VICTIM, 999, 1_002, false)).failed()).isEqualTo(1);
    assertThat(outage(put(OTHER, 1_001, 1_002, false)).failed()).isEqualTo(1);
    assertThat(outage(put(OTHER, 900, 999, false)).failed()).isZero();
  }

  @Test
  void putThatFailsOnlyAfterTheMeasurementCounts() {
    assertThat(outage(put(OTHER, 1_001, 8_000, false)).failed()).isEqualTo(1);
  }

  private static Outage outage(WriteLoad.Attempt... puts) {
    return Outage.of(List.of(puts), VICTIM, FAULT, END);
  }

  private static WriteLoad.Attempt put(int member, long start, long end, boolean acknowledged) {
    return new WriteLoad.Attempt(
        member, start, end, acknowledged ? Optional.empty() : Optional.of("UNAVAILABLE"));
  }
}
