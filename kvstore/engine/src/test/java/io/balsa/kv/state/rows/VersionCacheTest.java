package io.balsa.kv.state.rows;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Cached versions are correct, and most recently used keys are cached. */
class VersionCacheTest {
  private final VersionCache cache = new VersionCache(VersionCache.slotsFor(30 << 20), 0);

  private static byte[] row(int number) {
    byte[] key = ByteBuffer.allocate(4 + number % 7).putInt(number).array();
    return Tables.latest(ByteString.copyFrom(key));
  }

  private static VersionRow version(long revision, int number) {
    return new VersionRow(new HistoryPosition(revision, number % 3), revision - 1, 5, number, null);
  }

  @Test
  void cachedVersionIsAlwaysTheLatest() {
    SplittableRandom random = new SplittableRandom(3);
    Map<Integer, VersionRow> expected = new HashMap<>();
    for (int revision = 2; revision < 200_000; revision++) {
      int number = random.nextInt(3_000);
      if (random.nextInt(5) == 0) {
        cache.put(row(number), VersionCache.ABSENT);
        expected.put(number, VersionCache.ABSENT);
      } else if (random.nextInt(5) == 0) {
        cache.forget(row(number));
        expected.remove(number);
      } else {
        cache.put(row(number), version(revision, number));
        expected.put(number, version(revision, number));
      }
      int key = random.nextInt(3_000);
      VersionRow cached = cache.get(row(key));
      if (cached != null) {
        assertThat(cached).isEqualTo(expected.get(key));
      }
    }
  }

  @Test
  void smallHeapHasSmallCache() {
    VersionCache small = new VersionCache(VersionCache.slotsFor(2 << 20), 0);
    int keys = 300_000;
    for (int i = 0; i < keys; i++) {
      small.put(row(i), version(i + 2, i));
    }
    assertThat(IntStream.range(0, keys).filter(i -> small.get(row(i)) != null).count())
        .isBetween(10_000L, 20_000L);
  }

  @Test
  void sequentialKeysAreNearlyAllCached() {
    int keys = 100_000;
    for (int i = 0; i < 2 * keys; i++) {
      cache.put(row(i % keys), version(i + 2, i));
    }
    int cached = 0;
    for (int i = 0; i < keys; i++) {
      cached += cache.get(row(i)) == null ? 0 : 1;
    }
    assertThat(cached).isGreaterThan(keys * 99 / 100);
  }
}
