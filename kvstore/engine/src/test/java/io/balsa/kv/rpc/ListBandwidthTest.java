package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates a flood of lists beside one write per millisecond. */
@Tag("slow")
final class ListBandwidthTest {
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long RATE_MIN = 64_000_000;

  /** The bandwidth without pacing, in bytes per second. */
  private static final long RATE_MAX = 2_000_000_000;

  private static final int PIECE_BYTES = 20_000;

  private long now = Long.MAX_VALUE - 3_000 * MILLI;
  private final ListBandwidth bandwidth = new ListBandwidth(RATE_MIN, () -> now);
  private long nextPieceAt = now;

  private static long delayAfter(ListBandwidth limit, long bytes) {
    limit.onSent(bytes);
    return limit.delayNanos();
  }

  private void writeOnly(int seconds) {
    for (int milli = 0; milli < 1_000 * seconds; milli++) {
      now += MILLI;
      bandwidth.onWrite(MILLI);
    }
    nextPieceAt = now;
  }

  /**
   * Returns the mean bandwidth of the lists.
   *
   * @param latency the nanoseconds that a write takes at a bandwidth; negative for no writes
   */
  private long flood(int seconds, LongUnaryOperator latency) {
    long total = 0;
    for (int milli = 0; milli < 1_000 * seconds; milli++) {
      long end = now + MILLI;
      long bytes = 0;
      while (nextPieceAt - end < 0 && bytes < RATE_MAX / 1_000) {
        now = nextPieceAt - now > 0 ? nextPieceAt : now;
        nextPieceAt = now + delayAfter(bandwidth, PIECE_BYTES);
        bytes += PIECE_BYTES;
      }
      now = end;
      total += bytes;
      long nanos = latency.applyAsLong(bytes * 1_000);
      if (nanos >= 0) {
        bandwidth.onWrite(nanos);
      }
    }
    return total / seconds;
  }

  @Test
  void unlimitedResponsesAreNotPaced() {
    ListBandwidth unlimited = new ListBandwidth(Long.MAX_VALUE, () -> now);
    for (int milli = 0; milli < 1_000; milli++) {
      now += MILLI;
      unlimited.onWrite(MILLI);
    }
    assertThat(delayAfter(unlimited, 2 * ListBandwidth.BURST_BYTES)).isZero();
  }

  @Test
  void listsWithoutWritesAreNotPaced() {
    writeOnly(1);
    flood(2, rate -> -1);
    assertThat(flood(5, rate -> -1)).isEqualTo(RATE_MAX);
  }

  @Test
  void harmlessListsReachFullSpeed() {
    writeOnly(1);
    flood(10, rate -> MILLI);
    assertThat(flood(5, rate -> MILLI)).isGreaterThan(RATE_MAX * 9 / 10);
  }

  @Test
  void listsStayBelowTheBandwidthThatSlowsDownWrites() {
    long harmful = 500_000_000;
    LongUnaryOperator latency = rate -> rate > harmful ? 10 * MILLI : MILLI;
    writeOnly(1);
    flood(10, latency);
    assertThat(flood(600, latency)).isBetween(harmful / 2, harmful);
  }

  @Test
  void listsKeepTheMinimumIfWritesAreEverSlower() {
    long[] latency = {2 * MILLI};
    writeOnly(1);
    flood(1, rate -> latency[0]);
    assertThat(flood(2, rate -> latency[0] += latency[0] / 500))
        .isBetween(RATE_MIN * 99 / 100, RATE_MIN * 101 / 100);
  }

  @Test
  void listsRecoverIfWritesHaveBecomeSlowerForOtherReasons() {
    writeOnly(1);
    flood(30, rate -> 5 * MILLI);
    assertThat(flood(5, rate -> 5 * MILLI)).isGreaterThan(RATE_MAX * 9 / 10);
  }

  @Test
  void firstListAfterPauseIsNotPaced() {
    writeOnly(1);
    flood(1, rate -> 10 * MILLI);
    assertThat(delayAfter(bandwidth, 1 << 20)).isPositive();
    writeOnly(5);
    now += 20 * MILLI; // The pause begins when the last MiB has been sent.
    assertThat(delayAfter(bandwidth, ListBandwidth.BURST_BYTES)).isZero();
    assertThat(delayAfter(bandwidth, 1 << 20)).isPositive();
  }
}
