package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A budget of 16 small reservations, of which large ones can use 12. */
final class MemoryBudgetTest {
  private static final long SMALL = MemoryBudget.SMALL_BYTES;

  private final MemoryBudget budget = new MemoryBudget(16 * SMALL);

  @Test
  void largeReservationsWaitInOrder() {
    MemoryBudget.Reservation first = budget.open();
    MemoryBudget.Reservation second = budget.open();
    MemoryBudget.Reservation third = budget.open();
    assertThat(first.exchange(8 * SMALL)).isCompleted();
    CompletableFuture<Void> secondGranted = second.exchange(6 * SMALL);
    CompletableFuture<Void> thirdGranted = third.exchange(2 * SMALL);
    assertThat(secondGranted).isNotDone();
    assertThat(thirdGranted).as("it would fit, but another one waits").isNotDone();
    assertThat(budget.open().tryExtend(2 * SMALL)).isFalse();
    assertThat(budget.waiting()).isEqualTo(2);
    assertThat(budget.isFull()).as("large reservations must wait").isTrue();
    first.close();
    assertThat(budget.isFull()).isFalse();
    assertThat(secondGranted).isCompleted();
    assertThat(thirdGranted).isCompleted();
    assertThat(budget.used()).isEqualTo(8 * SMALL);
    assertThat(budget.waits()).isEqualTo(2);
  }

  @Test
  void smallReservationsOvertakeLargeOnes() {
    assertThat(budget.open().tryExtend(12 * SMALL)).isTrue();
    assertThat(budget.open().exchange(2 * SMALL)).isNotDone();
    for (int i = 0; i < 4; i++) {
      assertThat(budget.open().tryExtend(SMALL)).isTrue();
    }
    assertThat(budget.open().tryExtend(1)).isFalse();
  }

  @Test
  void veryLargeReservationIsGrantedWhenTheOthersAreSmall() {
    MemoryBudget.Reservation large = budget.open();
    assertThat(large.tryExtend(5 * SMALL)).isTrue();
    CompletableFuture<Void> granted = budget.open().exchange(Long.MAX_VALUE);
    assertThat(budget.open().tryExtend(SMALL)).isTrue();
    assertThat(granted).isNotDone();
    large.set(2 * SMALL);
    assertThat(granted).isCompleted();
  }

  @Test
  void overdraftIsLimitedAndIndependentOfOtherReservations() {
    budget.open().set(100 * SMALL);
    assertThat(budget.isOverdrawn()).isFalse();
    MemoryBudget.Reservation first = budget.open();
    assertThat(first.tryOverdraw(3 * SMALL)).isTrue();
    assertThat(budget.isOverdrawn()).isTrue();
    assertThat(budget.open().tryOverdraw(SMALL + 1)).isFalse();
    first.close();
    assertThat(budget.isOverdrawn()).isFalse();
    assertThat(budget.open().tryOverdraw(4 * SMALL)).isTrue();
  }

  @Test
  void closedReservationReleasesItsMemoryAndItsPlaceInTheQueue() {
    MemoryBudget.Reservation first = budget.open();
    MemoryBudget.Reservation second = budget.open();
    assertThat(first.tryExtend(12 * SMALL)).isTrue();
    CompletableFuture<Void> granted = second.exchange(2 * SMALL);
    second.close();
    first.close();
    first.close();
    assertThat(granted).isNotDone();
    assertThat(budget.used()).isZero();
    assertThat(budget.waiting()).isZero();
    assertThat(first.tryExtend(1)).isFalse();
    first.set(1);
    assertThat(budget.used()).isZero();
  }
}
