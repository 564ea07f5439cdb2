package io.balsa.kv.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.KvFixture;
import io.balsa.raft.runtime.ThreadRuntime;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class PrefixTrafficTest {
  private final PrefixTraffic traffic =
      new PrefixTraffic(List.of(bytes("/registry/"), bytes("/registry/example.com/")));

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private Map<String, Long> counts(ToLongFunction<PrefixTraffic.Counters> value) {
    Map<String, Long> counts = new TreeMap<>();
    traffic
        .byPrefix()
        .forEach(
            (prefix, counters) -> counts.put(prefix.toStringUtf8(), value.applyAsLong(counters)));
    return counts;
  }

  @Test
  void readsCountForTheFolderBelowTheLongestPrefix() {
    traffic.onRead(bytes("/registry/pods/default/a"), 100);
    traffic.onRead(bytes("/registry/pods/"), 5_000);
    traffic.onRead(bytes("/registry/example.com/widgets/default/a"), 7);
    traffic.onRead(bytes("/registry/"), 9_000);
    traffic.onRead(bytes("/registry/health"), 1);
    traffic.onRead(bytes("compact_rev_key"), 3);
    assertThat(counts(PrefixTraffic.Counters::reads))
        .isEqualTo(
            Map.of("/registry/pods/", 2L, "/registry/example.com/widgets/", 1L, "/registry/", 2L));
    assertThat(counts(PrefixTraffic.Counters::readBytes))
        .containsEntry("/registry/pods/", 5_100L)
        .containsEntry("/registry/", 9_001L);
    assertThat(traffic.other().readBytes()).isEqualTo(3);
  }

  @Test
  void appliedChangesAreCounted() {
    try (KvFixture kv = new KvFixture()) {
      kv.machine.addListener(new PrefixWriteCounter(runtime, kv.machine.events(), traffic));
      kv.put("/registry/leases/node-1", "v".repeat(77));
      kv.put("/registry/leases/node-1", "v".repeat(77));
      kv.delete("/registry/leases/node-1");
      kv.put("elsewhere", "1");
    }
    assertThat(counts(PrefixTraffic.Counters::writes)).isEqualTo(Map.of("/registry/leases/", 3L));
    assertThat(counts(PrefixTraffic.Counters::writtenBytes))
        .isEqualTo(Map.of("/registry/leases/", 223L));
    assertThat(traffic.other().writes()).isEqualTo(1);
  }

  @Test
  void revisionThatIsTooLargeForMemoryIsCounted() {
    try (KvFixture kv = new KvFixture()) {
      kv.machine.addListener(new PrefixWriteCounter(runtime, kv.machine.events(), traffic));
      int size = (int) KvFixture.CONFIG.limits().batchBytes();
      kv.put("a", "");
      kv.put("b", "v".repeat(size));
      kv.put("c", "");
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
      while (traffic.other().writtenBytes() < size && System.nanoTime() - deadline < 0) {
        Thread.yield();
      }
      assertThat(traffic.other().writtenBytes()).isEqualTo(size + 3);
    }
  }

  @Test
  void numberAndLengthOfPrefixesAreLimited() {
    traffic.onRead(bytes("/registry/" + "x".repeat(1_000) + "/a"), 1);
    assertThat(counts(PrefixTraffic.Counters::reads)).containsOnlyKeys("/registry/");
    for (int i = 0; i < 1_000; i++) {
      traffic.onRead(bytes("/registry/" + i + "/a"), 1);
    }
    assertThat(traffic.byPrefix()).hasSize(PrefixTraffic.PREFIXES_MAX);
    assertThat(traffic.other().reads()).isEqualTo(1_001 - PrefixTraffic.PREFIXES_MAX);
  }
}
