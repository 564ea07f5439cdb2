package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.MemoryPlan.Part;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class MemoryPlanTest {
  private static final int MIB = 1 << 20;
  private static final int COMMAND_BYTES = MemoryPlan.DEFAULT.commandBytes();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partsFitIntoEveryHeap(boolean hasArchive) {
    // With -Xmx32m, the JVM reports a heap of 30.9 MiB.
    for (long heap = 30 * MIB; heap <= 8192L * MIB; heap += MIB) {
      MemoryPlan plan = new MemoryPlan(heap, heap, COMMAND_BYTES, hasArchive);
      assertThat(plan.heapBytesPlanned()).isLessThan(heap);
      assertThat(plan.offHeapBytes()).isLessThan(heap);
      assertThat(Part.values()).allMatch(part -> plan.bytes(part) > 0);
    }
  }

  @Test
  void largestCommandFitsIntoEveryPartOnItsWay() {
    List<Part> way =
        List.of(
            Part.REQUESTS,
            Part.RAFT_INBOX,
            Part.LOG_ENTRIES,
            Part.SEND_QUEUES,
            Part.APPLY_BATCH,
            Part.RESPONSES);
    for (MemoryPlan plan :
        List.of(new MemoryPlan(30 * MIB, COMMAND_BYTES), new MemoryPlan(512 * MIB, 64 * MIB))) {
      assertThat(way).allMatch(part -> plan.bytes(part) > plan.commandBytes());
      assertThat(plan.heapBytesPlanned()).isLessThan(plan.heapBytes());
    }
  }

  @Test
  void heapThatIsTooSmallForTheLargestRequestIsRefused() {
    assertThatThrownBy(() -> new MemoryPlan(32 * MIB, 10 * MIB))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(
            "a heap of 32.0 MiB is at least 53.0 MiB too small for requests of 10.0 MiB")
        .hasMessageContaining("reduce --max-request-bytes");
  }

  @Test
  void heapBeyondTheBaseRaisesLimitsButEnlargesNoCache() {
    MemoryPlan small = new MemoryPlan(1024L * MIB, 512 * MIB, COMMAND_BYTES, false);
    MemoryPlan large = new MemoryPlan(16_384L * MIB, 512 * MIB, COMMAND_BYTES, false);

    assertThat(large.bytes(Part.RESPONSES)).isGreaterThan(2048L * MIB);
    assertThat(large.heapBytesPlanned()).isLessThan(large.heapBytes());
    assertThat(large.valueCacheBytes()).isEqualTo(MemoryPlan.DEFAULT.valueCacheBytes());
    assertThat(List.of(Part.RANGE_CACHE, Part.VERSION_CACHE, Part.LOG_ENTRIES))
        .allMatch(part -> large.bytes(part) == small.bytes(part));
  }
}
