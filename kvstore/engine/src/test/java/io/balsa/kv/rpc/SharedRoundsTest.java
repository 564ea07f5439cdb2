package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SharedRoundsTest {
  private final List<CompletableFuture<Integer>> started = new ArrayList<>();
  private final SharedRounds<Integer> rounds =
      new SharedRounds<>(() -> {
        CompletableFuture<Integer> round = new CompletableFuture<>();
        started.add(round);
        return round;
      });

  @Test
  void requestsDuringARoundShareTheNextOne() {
    var first = rounds.next();
    var later = List.of(rounds.next(), rounds.next());
    started.get(0).completeExceptionally(KvError.TIMEOUT.exception());
    started.get(1).complete(7);

    assertThat(first).isCompletedExceptionally();
    assertThat(later).allMatch(request -> request.getNow(0) == 7);
    assertThat(started).hasSize(2);
  }

  @Test
  void cancelledRequestsLeaveNoWork() {
    rounds.next().cancel(false);
    rounds.next().cancel(false);
    started.get(0).complete(1);

    assertThat(started).hasSize(1);
  }
}
