package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Random writes, compactions, snapshot restores, and watchers that are created, cancelled, stalled and resumed. Small limits make
 * every buffer overflow often. At the end, each stream is compared with the complete history.
 */
@Tag("slow")
class WatchHubRandomTest {
  private static final Logger LOG = LoggerFactory.getLogger(WatchHubRandomTest.class);
  private static final int STEPS = 600;

  private static final WatchConfig SMALL =
      new WatchConfig(7, 2000, 600, 3000, 4000, Duration.ofNanos(50));

  @Test
  void everyWatcherReceivesEachMatchingEventOnce() {
    runAll(100, FakeTestStore::new);
  }

  @Test
  void everyWatcherOfRealStateReceivesEachMatchingEventOnce() {
    runAll(50, StateMachineTestStore::new);
  }

  private static void runAll(int runs, Supplier<TestStore> stores) {
    long events = 0;
    long compacted = 0;
    long progressCount = 0;
    for (long seed = 0; seed < runs; seed++) {
      try (TestStore store = stores.get()) {
        Run run = new Run(seed, store);
        run.execute();
        run.check();
        events += run.events;
        compacted += run.compacted;
        progressCount += run.progressCount;
      }
    }
    LOG.info(
        "{} events, {} watchers cancelled by compaction, {} progress notifications",
        events,
        compacted,
        progressCount);
    // The runs must have covered the interesting cases.
    assertThat(events).isGreaterThan(300L * runs);
    assertThat(compacted).isGreaterThan(runs / 3);
    assertThat(progressCount).isGreaterThan(3L * runs);
  }

  private static final class Client {
    final RecordingSink sink = new RecordingSink();
    final WatchStream stream;
    final List<WatchCreateRequest> creates = new ArrayList<>();

    Client(WatchHub hub) {
      stream = hub.newStream(sink);
      stream.open();
    }
  }

  private static final class Run {
    final String name;
    final Random random;
    final TestStore store;
    final List<Client> clients = new ArrayList<>();
    final List<Runnable> diskReads = new ArrayList<>();
    final WatchHub hub;
    long now;
    long progressAt;
    long events;
    long compacted;
    long progressCount;

    Run(long seed, TestStore store) {
      this.store = store;
      name = "seed " + seed;
      random = new Random(seed);
      hub =
          new WatchHub(
              new ColdHistory(store.source(), () -> random.nextInt(3) < seed % 4),
              SMALL,
              revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
              new ManualRuntime(seed).lane("watch-hub"),
              diskReads::add,
              new ManualRuntime(seed)::nanoTime,
              ClientMemory.UNLIMITED);
      for (int i = 0; i < 4; i++) {
        clients.add(new Client(hub));
      }
    }

    void execute() {
      for (int step = 0; step < STEPS; step++) {
        if (random.nextBoolean()) {
          finishDiskRead();
        }
        takeStep(random.nextInt(100));
        if (random.nextInt(3) > 0) {
          runHubOnce();
        }
      }
      for (Client client : clients) {
        client.sink.setCredit(Long.MAX_VALUE);
        client.stream.onReady();
      }
      deliver();
      while (runHubTwice() || finishDiskRead()) {
        now++;
      }
    }

    /** Runs two iterations of the hub, because the end of a read of the disk wakes it once more. */
    private boolean runHubTwice() {
      runHubOnce();
      return runHubOnce();
    }

    private boolean finishDiskRead() {
      if (diskReads.isEmpty()) {
        return false;
      }
      assertThat(diskReads).hasSizeLessThanOrEqualTo(WatchHub.DISK_THREADS);
      diskReads.remove(random.nextInt(diskReads.size())).run();
      return true;
    }

    private void takeStep(int action) {
      Client client = clients.get(random.nextInt(clients.size()));
      if (action < 50) {
        store.write(changes());
        if (random.nextInt(3) == 0) {
          deliver();
        }
      } else if (action < 55) {
        client.creates.add(createRequest());
        WatchCreateRequest request = client.creates.get(client.creates.size() - 1);
        client.stream.onRequest(WatchRequest.newBuilder().setCreateRequest(request).build());
      } else if (action < 58) {
        cancelRandom(client);
      } else if (action < 64) {
        client.stream.onRequest(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
      } else if (action < 75) {
        client.sink.setCredit(random.nextInt(4));
        client.stream.onReady();
      } else if (action < 83) {
        client.sink.setCredit(Long.MAX_VALUE);
        client.stream.onReady();
      } else if (action < 84) {
        store.compact(Math.max(1, current() - random.nextInt(40)));
      } else if (action < 86) {
        restore();
      } else {
        now += random.nextInt(40);
      }
    }

    private void deliver() {
      store.deliver(hub);
    }

    /** Restores a snapshot with revisions that the hub doesn't receive through the live feed. */
    private void restore() {
      List<Map<String, Optional<String>>> writes = new ArrayList<>();
      for (int i = random.nextInt(20); i > 0; i--) {
        writes.add(changes());
      }
      store.restore(writes, hub);
    }

    private Map<String, Optional<String>> changes() {
      Map<String, Optional<String>> changes = new LinkedHashMap<>();
      for (int i = random.nextInt(10) == 0 ? 8 : 1 + random.nextInt(2); i > 0; i--) {
        // Some values are too large for the live feed to include them as previous values.
        String value = "v".repeat(random.nextInt(random.nextInt(4) == 0 ? 600 : 200));
        changes.put(key(), random.nextInt(4) == 0 ? Optional.empty() : Optional.of(value));
      }
      return changes;
    }

    private long current() {
      return store.source().currentRevision();
    }

    private String key() {
      return "k" + (char) ('a' + random.nextInt(8));
    }

    private WatchCreateRequest createRequest() {
      WatchCreateRequest.Builder request =
          WatchCreateRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(key()))
              .setPrevKv(random.nextBoolean())
              .setFragment(random.nextInt(3) == 0)
              .setProgressNotify(random.nextBoolean());
      switch (random.nextInt(3)) {
        case 0 -> request.setRangeEnd(ByteString.copyFromUtf8("kz"));
        case 1 -> request.setRangeEnd(ByteString.copyFrom(new byte[1]));
        default -> request.clearRangeEnd();
      }
      if (random.nextInt(6) == 0) {
        request.addFilters(FilterType.forNumber(random.nextInt(2)));
      }
      if (random.nextInt(3) > 0) {
        request.setStartRevision(1 + random.nextInt((int) current() + 5));
      }
      return request.build();
    }

    private void cancelRandom(Client client) {
      if (!client.creates.isEmpty()) {
        long id = random.nextInt(client.creates.size());
        client.stream.onRequest(
            WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
      }
    }

    private boolean runHubOnce() {
      if (now - progressAt >= SMALL.progressInterval().toNanos()) {
        progressAt = now;
        hub.onProgressDue();
      }
      return hub.runOnce();
    }

    void check() {
      for (int i = 0; i < clients.size(); i++) {
        check(clients.get(i), name + " client " + i);
      }
    }

    private void check(Client client, String clientName) {
      Map<Long, List<Event>> history = new HashMap<>(Map.of(1L, List.of()));
      store.history().forEach(revision -> history.put(revision.revision(), revision.events()));
      Map<Long, WatchChecker> checkers = new HashMap<>();
      WatchResponse previous = WatchResponse.getDefaultInstance();
      for (WatchResponse response : client.sink.responses) {
        WatchChecker.checkOrder(previous, response);
        previous = response;
        long id = response.getWatchId();
        if (id == -1) {
          progressCount++;
          checkers.values().stream()
              .filter(checker -> !checker.isCanceled())
              .forEach(checker -> checker.onProgress(response.getHeader().getRevision()));
        } else if (response.getCreated()) {
          WatchCreateRequest request = client.creates.get((int) id);
          String watchName = clientName + " watch " + id + " of " + request;
          checkers.put(
              id,
              new WatchChecker(
                  watchName,
                  request,
                  response,
                  history::get,
                  event -> mayLackPrevKv(event, store.compactions())));
        } else {
          progressCount += response.getEventsCount() == 0 && !response.getCanceled() ? 1 : 0;
          Objects.requireNonNull(checkers.get(id), clientName).onResponse(response);
        }
      }
      assertThat(checkers)
          .as("%s: every watch was created", clientName)
          .hasSize(client.creates.size());
      checkers
          .values()
          .forEach(
              checker -> assertThat(checker.owedThrough(history.size())).as(clientName).isEmpty());
      events += checkers.values().stream().mapToInt(WatchChecker::delivered).sum();
      compacted += checkers.values().stream().filter(WatchChecker::compacted).count();
    }
  }

  /**
   * Returns whether a compaction may have removed the event's previous value. For a large value, any later compaction may have,
   * because the hub reads it from the history afterwards.
   */
  private static boolean mayLackPrevKv(Event event, Set<Long> compactions) {
    long revision = event.getKv().getModRevision();
    return compactions.contains(revision)
        || (event.getPrevKv().getValue().size() > FakeHistory.LARGE_BYTES
            && compactions.stream().anyMatch(compacted -> compacted > revision));
  }
}
