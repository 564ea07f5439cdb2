package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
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
  void ownersGetAboutEquallyManyBytes() {
    MemoryBudget.Reservation all = budget.open();
    all.set(budget.bytesMax());
    StringBuilder granted = new StringBuilder();
    for (String owner : "LLLssssss".split("", 9)) {
      var _ =
          budget
              .open(owner)
              .exchange(owner.equals("L") ? SMALL : SMALL * 2 / 5)
              .thenRun(() -> granted.append(owner));
    }

    all.close();

    assertThat(granted).hasToString("sssLsssLL");
  }

  @Test
  void smallerReservationOvertakesACrowdThatIsBeingServed() {
    List<MemoryBudget.Reservation> crowd = IntStream.range(0, 20).mapToObj(budget::open).toList();
    for (MemoryBudget.Reservation large : crowd) {
      var _ = large.exchange(12 * SMALL);
    }
    crowd.get(0).close();
    CompletableFuture<Void> granted = budget.open("modest").exchange(2 * SMALL);

    crowd.get(1).close();

    assertThat(granted).isCompleted();
  }

  @Test
  void backlogOfOneOwnerNeitherRefusesNorDelaysAnother() {
    MemoryBudget.Reservation running = budget.open("greedy");
    running.set(12 * SMALL);
    for (int i = 0; i < 4; i++) {
      assertThat(budget.open("greedy").exchange(12 * SMALL)).isNotDone();
    }
    assertThat(budget.open("greedy").mayWait(2 * SMALL, 4)).isFalse();
    MemoryBudget.Reservation modest = budget.open("modest");
    assertThat(modest.mayWait(SMALL, 4)).as("small ones would take no place").isFalse();
    assertThat(modest.mayWait(2 * SMALL, 4)).isTrue();
    CompletableFuture<Void> granted = modest.exchange(2 * SMALL);
    assertThat(budget.open("third").mayWait(2 * SMALL, 4)).isFalse();

    running.close();

    assertThat(granted).isCompleted();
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
