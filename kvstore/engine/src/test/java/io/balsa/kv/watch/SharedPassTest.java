package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the reads of the history that lagging watchers need. Each iteration of the hub makes one read. */
final class SharedPassTest {
  private static final int ROWS_PER_READ = 100;
  private static final int READS_PER_PASS = 50;
  private static final int ROWS = ROWS_PER_READ * READS_PER_PASS;
  private static final int KEYS = 200;
  private static final int BUFFER_BYTES = 1000;

  private final FakeHistory history = new FakeHistory();
  private final MemoryBudget memory = new MemoryBudget(4 << 20);
  private final WatchHub hub =
      new WatchHub(
          history,
          new WatchConfig(
              ROWS_PER_READ, 1 << 20, 1 << 20, BUFFER_BYTES, 1 << 20, Duration.ofHours(1)),
          revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
          new ManualRuntime(1).lane("hub"),
          Runnable::run,
          () -> Duration.ofSeconds(history.reads()).toNanos(),
          new ClientMemory(
              memory,
              MemoryBudget.UNLIMITED,
              ClientMemory.UNLIMITED.leases(),
              ClientMemory.UNLIMITED.pool(),
              ClientMemory.UNLIMITED.rejections()));

  SharedPassTest() {
    for (int revision = 2; revision <= ROWS; revision++) {
      history.put("key" + revision % KEYS, "value");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void watchersWithDifferentKeysAndRevisionsShareAPass(boolean isOneStream) {
    Client common = new Client();
    List<Runnable> checks = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      checks.add((isOneStream ? common : new Client()).watch(key, ROWS - key * (ROWS / KEYS)));
    }
    runHub();

    checks.forEach(Runnable::run);
    assertThat(history.reads()).isLessThanOrEqualTo(2 * READS_PER_PASS);
    assertThat(memory.used()).isZero();
  }

  @Test
  void watchersThatArriveOneAfterAnotherCostOneReadEach() {
    List<Runnable> checks = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      checks.add(new Client().watch(key, 2 + key * 37 % 1000));
      hub.runOnce();
    }
    runHub();

    checks.forEach(Runnable::run);
    assertThat(history.reads()).isLessThanOrEqualTo(KEYS + 2 * READS_PER_PASS);
  }

  @Test
  void watchersShareAPassOverALargeRevisionOfOtherKeys() {
    Map<String, Optional<String>> changes = new TreeMap<>();
    IntStream.range(0, ROWS).forEach(i -> changes.put("other" + i, Optional.of("value")));
    long large = history.write(changes).revision();
    IntStream.range(0, KEYS).forEach(key -> new Client().watch(key, large));
    runHub();

    assertThat(hub.unsyncedWatcherCount()).isZero();
    assertThat(history.reads()).isEqualTo(READS_PER_PASS);
  }

  @Test
  void olderWatchersThatKeepArrivingDoNotStarveARecentOne() {
    new Client().watch(0, 2);
    Runnable recent = new Client().watch(0, ROWS - 10);
    for (int i = 0; i < 4; i++) {
      new Client().watch(i, 2);
      hub.runOnce();
    }

    recent.run();
  }

  @Test
  void clientThatDoesNotReadStaysBehindWithABoundedBuffer() {
    Client slow = new Client();
    List<Runnable> checks = IntStream.range(0, 20).mapToObj(key -> slow.watch(key, 2)).toList();
    slow.sink.setCredit(0);
    Runnable fast = new Client().watch(0, 2);
    runHub();

    fast.run();
    assertThat(slow.stream.outboxBytes()).isLessThan(2 * BUFFER_BYTES);
    slow.sink.setCredit(Long.MAX_VALUE);
    slow.stream.onReady();
    runHub();
    checks.forEach(Runnable::run);
  }

  private void runHub() {
    while (hub.runOnce()) {
      assertThat(history.reads()).isLessThan(2 * KEYS * READS_PER_PASS);
    }
  }

  private final class Client {
    final RecordingSink sink = new RecordingSink();
    final WatchStream stream = hub.newStream(sink);

    Client() {
      stream.open();
    }

    /** Returns a check that the watch has received exactly its events. */
    Runnable watch(int key, long start) {
      long id = key + 1L;
      var create = KeySpan.of("key" + key).watch().setWatchId(id).setStartRevision(start);
      stream.onRequest(WatchRequest.newBuilder().setCreateRequest(create).build());
      List<Long> expected =
          LongStream.rangeClosed(start, ROWS)
              .filter(revision -> revision % KEYS == key)
              .boxed()
              .toList();
      return () -> assertThat(revisionsOf(id)).isEqualTo(expected);
    }

    private List<Long> revisionsOf(long id) {
      return sink.responses.stream()
          .filter(response -> response.getWatchId() == id)
          .flatMap(response -> response.getEventsList().stream())
          .map(event -> event.getKv().getModRevision())
          .toList();
    }
  }
}
