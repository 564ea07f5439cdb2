package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class LongMapTest {
  /** Compares random puts, removals and look-ups with {@link HashMap}, including keys whose hashes collide. */
  @Test
  void behavesLikeHashMap() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      int range = 1 << random.nextInt(1, 12);
      long stride = random.nextBoolean() ? 1 : 16;
      LongMap<String> map = new LongMap<>();
      Map<Long, String> model = new HashMap<>();
      for (int step = 0; step < 2_000; step++) {
        long key = (random.nextInt(range) - range / 2) * stride;
        if (random.nextInt(3) == 0) {
          assertThat(map.remove(key)).as("seed %d", seed).isEqualTo(model.remove(key));
        } else if (random.nextInt(500) == 0) {
          map.clear();
          model.clear();
        } else {
          map.put(key, "at " + step);
          model.put(key, "at " + step);
        }
        long other = (random.nextInt(range) - range / 2) * stride;
        assertThat(map.get(other)).as("seed %d", seed).isEqualTo(model.get(other));
        assertThat(map.isEmpty()).isEqualTo(model.isEmpty());
      }
      model.forEach((key, value) -> assertThat(map.remove(key)).isEqualTo(value));
      assertThat(map.isEmpty()).isTrue();
    }
  }
}
