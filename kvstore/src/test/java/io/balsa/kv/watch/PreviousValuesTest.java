package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class PreviousValuesTest {
  private static final String VALUE = "x".repeat(FakeHistory.LARGE_BYTES + 44);

  /** Room for about a hundred values. */
  private final AtomicLong bytesMax = new AtomicLong(51_000);

  private final FakeHistory history = new FakeHistory();
  private final PreviousValues cache = new PreviousValues(history, bytesMax::get);

  /** Writes each key once, and returns the number of previous values that were read from the history. */
  private int writeCycle(String prefix, int keys) {
    int before = history.versionReads();
    for (int key = 0; key < keys; key++) {
      RevisionEvents revision = history.put(prefix + key, VALUE);
      Event event = cache.complete(revision.events().get(0), revision.omittedPrevKv(0));
      assertThat(event.getPrevKv().getVersion()).isEqualTo(event.getKv().getVersion() - 1);
      cache.trim();
    }
    return history.versionReads() - before;
  }

  @Test
  void cycleThatDoesNotFitIsPartlyCached() {
    for (int cycle = 0; cycle < 5; cycle++) {
      writeCycle("a", 200);
    }
    assertThat(writeCycle("a", 200)).isBetween(90, 110);
  }

  @Test
  void keysThatNoLongerChangeAreReplaced() {
    writeCycle("a", 100);
    writeCycle("a", 100);
    for (int cycle = 0; cycle < 200; cycle++) {
      writeCycle("b", 50);
    }
    assertThat(writeCycle("b", 50)).isZero();
  }

  @Test
  void cacheShrinksWithItsLimit() {
    writeCycle("a", 50);
    assertThat(writeCycle("a", 50)).isZero();
    bytesMax.set(0);
    cache.trim();
    assertThat(writeCycle("a", 50)).isEqualTo(50);
  }
}
