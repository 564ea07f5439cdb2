package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.rpc.MemoryPool.Account;
import org.junit.jupiter.api.Test;

final class MemoryPoolTest {
  private static final MemoryPlan PLAN = MemoryPlan.DEFAULT;
  private static final int STEP = 4096;

  private final MemoryPool pool = MemoryPool.of(PLAN);

  private static long fill(Account account) {
    long taken = 0;
    while (account.tryTake(STEP)) {
      taken += STEP;
    }
    return taken;
  }

  @Test
  void borrowerLeavesTheOthersAQuarterAndStaysWithinThePlan() {
    long watches = fill(pool.watches());
    long connections = fill(pool.connections());
    long calls = fill(pool.calls());

    assertThat(watches).isGreaterThan(3 * PLAN.bytes(Part.WATCHES));
    assertThat(connections).isGreaterThan(PLAN.bytes(Part.CONNECTIONS) / 4 - STEP);
    assertThat(calls).isGreaterThan(PLAN.bytes(Part.CALLS) / 4 - STEP);
    assertThat(watches + connections + calls)
        .isLessThanOrEqualTo(
            PLAN.bytes(Part.WATCHES) + PLAN.bytes(Part.CONNECTIONS) + PLAN.bytes(Part.CALLS));
  }

  @Test
  void releasedMemoryReturnsToThePool() {
    long watches = fill(pool.watches());
    pool.watches().takeInAdvance(STEP);
    pool.watches().release(watches + STEP);

    assertThat(pool.connections().currentBytesMax()).isEqualTo(pool.connections().bytesMax());
    assertThat(fill(pool.calls())).isEqualTo(PLAN.bytes(Part.CALLS) / STEP * STEP);
  }

  @Test
  void crowdThatFillsThePoolCanStillWatchAndCall() {
    while (pool.connections().tryTake(3 * STEP)) {
      assertThat(pool.calls().tryTake(STEP)).isTrue();
      assertThat(pool.watches().tryTake(STEP)).isTrue();
    }

    assertThat(fill(pool.watches())).isGreaterThan(500 * STEP);
    assertThat(fill(pool.calls())).isGreaterThan(1000 * STEP);
  }

  @Test
  void connectionsAndCallsLeaveWatchesAQuarter() {
    fill(pool.connections());
    fill(pool.calls());

    assertThat(fill(pool.watches())).isGreaterThan(PLAN.bytes(Part.WATCHES) / 4 - STEP);
  }
}
