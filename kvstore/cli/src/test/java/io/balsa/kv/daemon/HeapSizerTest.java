package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class HeapSizerTest {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final long MIB = 1 << 20;

  private final List<String> collections = new ArrayList<>();
  private long youngCollections;
  private long live = 10 * MIB;
  private long old = live;
  private long now;
  private boolean isStarved;
  private final HeapSizer sizer = new HeapSizer(new FakeHeap(), () -> now, () -> isStarved);

  @BeforeEach
  void newMemberIsBusyUntilItProvesQuiet() {
    run(1, 0);
    assertThat(collections).containsExactly("busy");
    run(3 * HeapSizer.QUIET_PERIODS, 0);
    assertThat(collections).containsExactly("busy", "quiet");
    collections.clear();
  }

  @Test
  void quietHeapWithLittleGarbageIsNeverCollected() {
    old = 12 * MIB;
    run(3600, HeapSizer.BUSY_COLLECTIONS - 1);
    assertThat(collections).isEmpty();
  }

  @Test
  void heapGrowsAtOnceUnderLoadAndShrinksAfterIt() {
    run(1, HeapSizer.BUSY_COLLECTIONS);
    run(10 * HeapSizer.QUIET_PERIODS, 1);
    run(HeapSizer.QUIET_PERIODS - 1, 0);
    assertThat(collections).containsExactly("busy");
    run(1, 0);
    run(1, HeapSizer.BUSY_COLLECTIONS);
    assertThat(collections).containsExactly("busy", "quiet", "busy");
  }

  @Test
  void garbageIsCollectedOnlyAsOftenAsThePausesAllow() {
    old = 16 * MIB;
    run(1, 0);
    old = 400 * MIB;
    run(PAUSE.multipliedBy(HeapSizer.PAUSE_FACTOR).toSeconds() - 1, 0);
    assertThat(collections).hasSize(1);
    run(1, 0);
    assertThat(collections).hasSize(2);
  }

  @Test
  void starvedMemberPausesOnlyIfGarbageOutgrowsTheBase() {
    isStarved = true;
    old = 100 * MIB;
    run(3600, 0);
    assertThat(collections).isEmpty();

    old = HeapSizer.BASE_BYTES_MAX + MIB;
    run(1, 0);
    assertThat(collections).hasSize(1);

    old = 100 * MIB;
    isStarved = false;
    run(HeapSizer.STARVED_DELAY.toSeconds(), 0);
    assertThat(collections).hasSize(2);
  }

  @Test
  void heapWithLiveDataIsCollectedAgainAfterTheRetryInterval() {
    live = 300 * MIB;
    old = live;
    run(HeapSizer.RETRY_INTERVAL.toSeconds(), 0);
    assertThat(collections).hasSize(1);

    live = 10 * MIB;
    run(1, 0);
    assertThat(old).isEqualTo(live);
    run(3600, 0);
    assertThat(collections).hasSize(2);
  }

  @Test
  void jvmResizesItsYoungGeneration() throws Exception {
    assertThat(resize("-Xms18m")).endsWith("eden 25 MiB", "eden 4 MiB", "eden 25 MiB");
  }

  @Test
  void heapOfFixedSizeIsLeftAlone() throws Exception {
    assertThat(resize("-Xms512m")).endsWith("left alone");
  }

  private static List<String> resize(String initialSize) throws Exception {
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                initialSize,
                "-Xmx512m",
                "-XX:MaxNewSize=32m",
                "-XX:-ShrinkHeapInSteps",
                "-cp",
                System.getProperty("java.class.path"),
                Resizing.class.getName())
            .redirectErrorStream(true)
            .start();
    return new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().toList();
  }

  private void run(long seconds, int youngCollectionsPerSecond) {
    for (long second = 0; second < seconds; second++) {
      now += Duration.ofSeconds(1).toNanos();
      youngCollections += youngCollectionsPerSecond;
      sizer.run();
    }
  }

  private final class FakeHeap implements HeapSizer.Heap {
    @Override
    public long youngCollections() {
      return youngCollections;
    }

    @Override
    public long oldBytes() {
      return old;
    }

    @Override
    public void collect(boolean isBusy) {
      collections.add(isBusy ? "busy" : "quiet");
      old = live;
      now += PAUSE.toNanos();
    }
  }

  static final class Resizing {
    static final byte[] LIVE = new byte[6 << 20];

    public static void main(String[] args) {
      SerialHeap.ofJvm()
          .ifPresentOrElse(Resizing::printSizes, () -> System.out.println("left alone"));
    }

    private static void printSizes(SerialHeap heap) {
      for (boolean isBusy : List.of(true, false, true)) {
        heap.collect(isBusy);
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getName().equals("Eden Space"))
            .forEach(eden ->
                System.out.println("eden " + eden.getUsage().getCommitted() / MIB + " MiB"));
      }
    }
  }
}
