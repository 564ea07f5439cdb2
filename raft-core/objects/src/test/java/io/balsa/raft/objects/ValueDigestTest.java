package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.balsa.raft.model.Bytes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ValueDigestTest {
  sealed interface Light {}

  record On() implements Light {}

  record Off() implements Light {}

  record Lamp(Light light) {}

  record Before(int count, Map<String, Long> map, Collection<String> names) {}

  record After(
      Collection<String> names,
      @JsonProperty("count") long total,
      Map<String, Long> map,
      @Since(2) long added) {}

  private static long digest(Object value) {
    return new ValueDigest(value.getClass(), 1, true).of(value);
  }

  @Test
  void equalValuesHaveEqualDigests() {
    NavigableMap<String, Long> map = new TreeMap<>(Map.of("a", 1L, "b", 2L));
    assertThat(digest(new Before(1, map, map.keySet())))
        .isEqualTo(digest(new After(List.of("b", "a"), 1, map.descendingMap(), 7)));
    assertThat(digest(map.keySet())).isEqualTo(digest(map.descendingKeySet()));
    assertThat(digest(struct("a", "b"))).isEqualTo(digest(struct("b", "a")));
  }

  enum Renamed {
    @JsonProperty("DAYS")
    WHOLE_DAYS
  }

  @Test
  void constantCountsWithItsEncodedName() {
    assertThat(digest(Renamed.WHOLE_DAYS)).isEqualTo(digest(TimeUnit.DAYS));
  }

  record State(List<Integer> list, Deque<Integer> queue) {}

  private static long ofState(List<Integer> list, List<Integer> queue) {
    return new ValueDigest(State.class, 1, false).of(new State(list, new ArrayDeque<>(queue)));
  }

  @Test
  void stateMayListAHashTableButItsQueuesHaveAnOrder() {
    assertThat(ofState(List.of(1, 2), List.of(1, 2)))
        .isEqualTo(ofState(List.of(2, 1), List.of(1, 2)))
        .isNotEqualTo(ofState(List.of(1, 2), List.of(2, 1)));
  }

  private static Struct struct(String... keys) {
    Struct.Builder struct = Struct.newBuilder();
    for (String key : keys) {
      struct.putFields(key, Value.newBuilder().setStringValue(key).build());
    }
    return struct.build();
  }

  private static List<Long> digestsOfDifferentValues() {
    return Stream.<Object>of(
            new Lamp(new On()),
            new Lamp(new Off()),
            List.of(1, 2),
            List.of(2, 1),
            Set.of(0, 3),
            Set.of(1, 2),
            Map.of("a", 1, "b", 2),
            Map.of("a", 2, "b", 1),
            Set.of(Set.of(1), Set.of(2, 3)),
            Set.of(Set.of(1, 2), Set.of(3)),
            Optional.empty(),
            Optional.of("a"),
            true,
            false,
            0.1,
            0.2,
            Instant.ofEpochSecond(5),
            Instant.ofEpochSecond(5, 1),
            new UUID(0, 1),
            new UUID(0, 2),
            Duration.ZERO,
            Duration.ofDays(1),
            TimeUnit.DAYS,
            TimeUnit.HOURS,
            new byte[] {1},
            Bytes.ofLong(1),
            new long[] {7},
            new long[] {8},
            struct("a"),
            struct("b"))
        .map(ValueDigestTest::digest)
        .toList();
  }

  @Test
  void differentValuesHaveDifferentDigests() {
    assertThat(digestsOfDifferentValues()).doesNotHaveDuplicates();
  }

  /** Pins the digests' values, because replicas with different releases of Balsa compare them. */
  @Test
  void digestsNeverChange() {
    assertThat(digest(digestsOfDifferentValues())).isEqualTo(5960301214439368336L);
  }
}
