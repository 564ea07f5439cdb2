package io.balsa.examples.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.PrimitiveIterator;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which series of an hour's samples count as level, and which as growing. */
final class SeriesTest {
  private static final int SAMPLES = 180;

  private static boolean isLevel(Quantity quantity, IntToDoubleFunction bySample) {
    PrimitiveIterator.OfDouble values =
        IntStream.range(0, SAMPLES).mapToDouble(bySample).iterator();
    Series series = new Series(quantity, "n1", values::nextDouble);
    while (values.hasNext()) {
      series.sample();
    }
    return series.isLevel();
  }

  @Test
  void growthDuringWarmUpIsLevel() {
    assertThat(isLevel(Quantity.HEAP, i -> Math.min(i, 60))).isTrue();
  }

  @Test
  void sawtoothIsLevel() {
    assertThat(isLevel(Quantity.STATE, i -> 20 + 8 * (i % 13))).isTrue();
  }

  @Test
  void spikesAreLevel() {
    assertThat(isLevel(Quantity.LATENCY, i -> i > 170 ? 900 : 3)).isTrue();
  }

  @Test
  void alternatingRolesAreLevel() {
    assertThat(isLevel(Quantity.HEAP, i -> i % 14 < 7 ? 20 : 24)).isTrue();
  }

  @Test
  void fourMebibytesOfHeapAnHourAreALeak() {
    assertThat(isLevel(Quantity.HEAP, i -> 20 + 4.0 * i / SAMPLES)).isFalse();
  }

  @Test
  void oneDescriptorOrThreadForEachReplacedMemberIsALeak() {
    assertThat(isLevel(Quantity.DESCRIPTORS, i -> 200 + i / 3)).isFalse();
    assertThat(isLevel(Quantity.THREADS, i -> 40 + i / 3)).isFalse();
  }

  @Test
  void leakUnderASawtoothIsALeak() {
    assertThat(isLevel(Quantity.STATE, i -> 8 * (i % 13) + 0.5 * i)).isFalse();
  }

  @Test
  void leakThatBeginsInTheLastThirdIsALeak() {
    assertThat(isLevel(Quantity.RESIDENT, i -> 200 + Math.max(0, i - 130))).isFalse();
  }
}
