package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DiskPlanTest {
  @ParameterizedTest
  @CsvSource({"0, 64", "64, 128", "2048, 512", "8192, 2048", "10000, 2048"})
  void reserveFollowsTheDataUpToTheQuota(long storedMib, long reserveMib) {
    DiskPlan plan = new DiskPlan(8L << 30, 40L << 30, storedMib << 20);

    assertThat(plan.reserveBytes()).isEqualTo(reserveMib << 20);
    assertThat(plan.pressureBytes(false)).isGreaterThan(plan.shortageBytes(true));
  }
}
