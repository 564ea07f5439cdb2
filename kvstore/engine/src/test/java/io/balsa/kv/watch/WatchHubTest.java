package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.AuthSettings;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.MemoryPool;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the responses to single watchers. The hub runs on the test's thread. */
class WatchHubTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final FakeHistory history = new FakeHistory();
  private final RecordingSink sink = new RecordingSink();

  private final List<Runnable> diskReads = new ArrayList<>();
  private boolean isCold;
  private long nanosPerRead;
  private final MemoryBudget responseMemory = new MemoryBudget(4 << 20);
  private final MemoryPool pool = ClientMemory.UNLIMITED.pool().withWatchBytes(1 << 20);
  private final ClientRejections rejections = new ClientRejections(() -> 0);
  private WatchHub hub = hub(WatchConfig.DEFAULT);
  private WatchStream stream = open(sink);

  private WatchHub hub(WatchConfig config) {
    return new WatchHub(
        new ColdHistory(history, () -> isCold),
        config,
        revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
        runtime.lane("hub"),
        diskReads::add,
        () -> runtime.nanoTime() + history.reads() * nanosPerRead,
        new ClientMemory(
            responseMemory, MemoryBudget.UNLIMITED, MemoryBudget.UNLIMITED, pool, rejections));
  }

  private WatchStream open(WatchSink opened) {
    WatchStream created = hub.newStream(opened);
    created.open();
    runHub();
    return created;
  }

  private void runHub() {
    while (hub.runOnce()) {
      assertThat(hub.core().position()).isGreaterThanOrEqualTo(1);
    }
  }

  private void write(RevisionEvents written) {
    hub.onApplied(List.of(written), written.revision());
    runHub();
  }

  private void create(String key, UnaryOperator<WatchCreateRequest.Builder> options) {
    WatchCreateRequest.Builder request =
        options.apply(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
    request(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  private void request(WatchRequest request) {
    stream.onRequest(request);
    runHub();
  }

  private void requestProgress() {
    request(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  private WatchResponse last() {
    return sink.responses.get(sink.responses.size() - 1);
  }

  private void finishDiskRead() {
    diskReads.remove(0).run();
    runHub();
  }

  @Test
  void previousValueOnDiskDelaysOnlyItsWatcherAndTheProgressOfItsStream() {
    String large = "v".repeat(FakeHistory.LARGE_BYTES + 1);
    write(history.put("a", large));
    create("a", watch -> watch.setPrevKv(true));
    create("a", watch -> watch);
    isCold = true;
    write(history.put("a", "new"));
    requestProgress();
    assertThat(sink.responses).extracting(WatchResponse::getWatchId).containsExactly(0L, 1L, 1L);

    finishDiskRead();
    assertThat(sink.responses.get(3).getEvents(0).getPrevKv().getValue().toStringUtf8())
        .isEqualTo(large);
    assertThat(last().getWatchId()).isEqualTo(-1);
    assertThat(hub.unsyncedWatcherCount()).isZero();
  }

  @Test
  void crowdSharesOneReadOfTheDisk() {
    write(history.put("a", "1"));
    isCold = true;
    var watch =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).setStartRevision(2);
    IntStream.range(0, 20)
        .mapToObj(i -> open(sink))
        .toList()
        .forEach(each -> each.onRequest(WatchRequest.newBuilder().setCreateRequest(watch).build()));
    runHub();
    finishDiskRead();
    assertThat(diskReads).isEmpty();
    assertThat(sink.responses).filteredOn(response -> response.getEventsCount() == 1).hasSize(20);
  }

  @Test
  void cancelledWatchKeepsItsMemoryUntilItsReadOfTheDiskEnds() {
    write(history.put("a", "1"));
    isCold = true;
    create("a", watch -> watch.setStartRevision(2));
    request(cancel(0));
    assertThat(responseMemory.used()).isGreaterThanOrEqualTo(MemoryBudget.SMALL_BYTES);
    finishDiskRead();
    assertThat(responseMemory.used()).isLessThan(MemoryBudget.SMALL_BYTES);
  }

  @Test
  void crowdThatWaitsForTheDiskLeavesMemoryToOthers() {
    write(history.put("a", "1"));
    isCold = true;
    MemoryBudget.Reservation others = responseMemory.open();
    assertThat(others.exchange(responseMemory.bytesMax())).isDone();
    for (int i = 0; i < 100; i++) {
      stream = open(sink);
      create("a", watch -> watch.setStartRevision(2));
    }
    others.close();
    runHub();
    assertThat(responseMemory.used()).isLessThan(responseMemory.bytesMax() * 3 / 4);

    isCold = false;
    finishDiskRead();
    assertThat(sink.responses).filteredOn(response -> response.getEventsCount() == 1).hasSize(100);
  }

  @Test
  void permissionThatEndsDuringReadOfTheDiskCancelsTheWatch() {
    write(history.put("a", "1"));
    isCold = true;
    createAnonymously(2);
    protectBeforeRead();
    finishDiskRead();
    assertCancelledWithoutEvents();
  }

  private void createAnonymously(long startRevision) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setStartRevision(startRevision);
    stream.onRequest(
        WatchRequest.newBuilder().setCreateRequest(create).build(),
        auth -> Permissions.of(auth, null));
    runHub();
  }

  /** Enables authentication and writes a key just before the next read of the history. */
  private void protectBeforeRead() {
    AuthSettings enabled = AuthSettings.newBuilder().setEnabled(true).build();
    history.beforeRead(() -> {
      history.setAuth(AuthState.of(enabled, new TreeMap<>(), new TreeMap<>()));
      history.put("a", "secret");
    });
  }

  private void assertCancelledWithoutEvents() {
    assertThat(sink.responses).hasSize(2).allMatch(response -> response.getEventsCount() == 0);
    assertThat(last().getCancelReason()).endsWith(KvError.USER_EMPTY.text());
    assertThat(hub.watcherCount()).isZero();
  }

  @Test
  void historyIsCheckedAgainstTheStateFromWhichItWasRead() {
    history.put("a", "1");
    protectBeforeRead();
    createAnonymously(2);
    assertCancelledWithoutEvents();
  }

  @Test
  void restoredEventsAreCheckedAgainstTheStateFromWhichTheyWereRead() {
    createAnonymously(0);
    history.put("a", "1");
    protectBeforeRead();
    hub.onRestored();
    runHub();
    assertCancelledWithoutEvents();
  }

  @Test
  void watchWithoutStartRevisionBeginsAfterCreatedRevision() {
    history.put("a", "1");
    history.put("a", "2");
    create("a", request -> request);
    assertThat(last().getCreated()).isTrue();
    assertThat(last().getHeader().getRevision()).isEqualTo(3);
    write(history.put("a", "3"));
    assertThat(sink.responses).hasSize(2);
    assertThat(last().getEvents(0).getKv().getModRevision()).isEqualTo(4);
    assertThat(last().getHeader().getRevision()).isEqualTo(4);
  }

  @Test
  void revisionBeforeCreationIsNotSentIfItArrivesLater() {
    RevisionEvents early = history.put("a", "1");
    create("a", request -> request);
    write(early);
    assertThat(sink.responses).hasSize(1);
  }

  @Test
  void watchWithFutureStartRevisionSendsNothingBeforeIt() {
    create("a", request -> request.setStartRevision(4).setProgressNotify(true));
    write(history.put("a", "2"));
    requestProgress();
    runtime.advance(Duration.ofSeconds(1));
    write(history.put("a", "3"));
    hub.start();
    runtime.advance(Duration.ofMinutes(11));
    runHub();
    assertThat(sink.responses).hasSize(1);
    write(history.put("a", "4"));
    assertThat(last().getEvents(0).getKv().getValue().toStringUtf8()).isEqualTo("4");
  }

  @Test
  void watchFromCompactedRevisionIsCreatedThenCanceled() {
    for (int i = 0; i < 10; i++) {
      history.put("a", "x");
    }
    history.compact(7);
    create("a", request -> request.setStartRevision(6));
    assertThat(sink.responses).hasSize(2);
    assertThat(sink.responses.get(0).getCreated()).isTrue();
    assertThat(sink.responses.get(0).getCanceled()).isFalse();
    assertThat(last().getCanceled()).isTrue();
    assertThat(last().getCompactRevision()).isEqualTo(7);
    assertThat(last().getCancelReason()).isEmpty();
    assertThat(last().getHeader().getRevision()).isZero();
    create("a", request -> request.setStartRevision(7));
    assertThat(last().getEventsCount()).isEqualTo(5);
  }

  @Test
  void invalidWatchIsRejectedWithIdMinusOne() {
    create("a", request -> request.setStartRevision(-1));
    assertThat(last().getCancelReason())
        .isEqualTo("etcdserver: mvcc: required revision has been compacted");
    create("b", request -> request.setRangeEnd(ByteString.copyFromUtf8("a")));
    assertThat(last().getCancelReason()).isEqualTo("mvcc: watcher range is empty");
    create("a", request -> request.setWatchId(7));
    create("a", request -> request.setWatchId(7));
    assertThat(last().getCancelReason())
        .isEqualTo("mvcc: duplicate watch ID provided on the WatchStream");
    assertThat(sink.responses)
        .filteredOn(WatchResponse::getCanceled)
        .hasSize(3)
        .allMatch(response -> response.getCreated() && response.getWatchId() == -1);
  }

  @Test
  void generatedIdIsLowestNeverUsed() {
    create("a", request -> request.setWatchId(1));
    create("a", request -> request);
    create("a", request -> request);
    request(cancel(0));
    create("a", request -> request);
    assertThat(sink.responses)
        .filteredOn(WatchResponse::getCreated)
        .extracting(WatchResponse::getWatchId)
        .containsExactly(1L, 0L, 2L, 3L);
  }

  private static WatchRequest cancel(long id) {
    return WatchRequest.newBuilder()
        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
        .build();
  }

  @Test
  void canceledWatchIsConfirmedOnce() {
    create("a", request -> request);
    request(cancel(0));
    request(cancel(0));
    request(cancel(99));
    write(history.put("a", "1"));
    assertThat(sink.responses).hasSize(2);
    assertThat(last().getCanceled()).isTrue();
    assertThat(last().getCreated()).isFalse();
    assertThat(sink.pullCount).isEqualTo(5);
  }

  /** etcd's clients expect that the header contains the current revision. */
  @Test
  void shortHistoryIsSentInOneResponseWithCurrentRevision() {
    for (int i = 0; i < 1500; i++) {
      history.put("a", "x");
    }
    create("a", request -> request.setStartRevision(1));
    assertThat(sink.responses).hasSize(2);
    assertThat(last().getEventsCount()).isEqualTo(1500);
    assertThat(last().getHeader().getRevision()).isEqualTo(1501);
  }

  @Test
  void eventsWaitForMemoryInTheHistory() {
    create("a", request -> request);
    MemoryBudget.Reservation others = responseMemory.open();
    others.set(4 << 20);
    sink.setCredit(0);
    write(history.put("a", "1"));
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    write(history.put("a", "2"));
    assertThat(sink.responses).as("only the response to the request").hasSize(1);
    others.close();
    runHub();
    assertThat(sink.responses.stream().flatMap(response -> response.getEventsList().stream()))
        .extracting(event -> event.getKv().getValue().toStringUtf8())
        .containsExactly("1", "2");
    assertThat(responseMemory.used()).isZero();
  }

  @Test
  void watchThatEndsWhileWaitingForMemoryKeepsNone() {
    write(history.put("a", "1"));
    MemoryBudget.Reservation others = responseMemory.open();
    others.set(4 << 20);
    create("a", request -> request.setStartRevision(1));
    assertThat(responseMemory.waiting()).isOne();
    request(cancel(0));
    others.close();
    runHub();
    assertThat(responseMemory.used()).isZero();
  }

  @Test
  void watchesWithoutMemoryAreRejected() {
    int keyBytes = (1 << 20) / 8;
    for (int i = 0; i < 3; i++) {
      create("a".repeat(keyBytes), request -> request);
      assertThat(last().getCanceled()).isFalse();
    }
    create("a".repeat(keyBytes), request -> request);
    assertThat(last().getCreated()).isTrue();
    assertThat(last().getCanceled()).isTrue();
    assertThat(last().getCancelReason()).contains("too many watches");
    assertThat(rejections.counts()).containsEntry(Reason.TOO_MANY_WATCHES, 1L);
    request(cancel(0));
    create("a".repeat(keyBytes), request -> request);
    assertThat(last().getCanceled()).isFalse();
    stream.onCancel();
    runHub();
    assertThat(pool.watches().used()).isZero();
  }

  @Test
  void emptyKeyWithOpenEndMatchesAllKeys() {
    create("", request -> request.setRangeEnd(ByteString.copyFrom(new byte[1])));
    write(history.put("\0", "1"));
    write(history.put("zz", "2"));
    assertThat(sink.responses).hasSize(3);
  }

  @Test
  void previousValuesAndFiltersFollowRequest() {
    create("a", request -> request.setPrevKv(true));
    create("a", request -> request.addFilters(WatchCreateRequest.FilterType.NOPUT));
    create("a", request -> request.addFilters(WatchCreateRequest.FilterType.NODELETE));
    write(history.put("a", "1"));
    write(history.write(Map.of("a", Optional.empty())));
    List<WatchResponse> events =
        sink.responses.stream().filter(response -> response.getEventsCount() > 0).toList();
    assertThat(events)
        .extracting(WatchResponse::getWatchId)
        .containsExactlyInAnyOrder(0L, 2L, 0L, 1L);
    Event deleted = events.stream().filter(r -> r.getWatchId() == 0).toList().get(1).getEvents(0);
    assertThat(deleted.getType()).isEqualTo(Event.EventType.DELETE);
    assertThat(deleted.getPrevKv().getValue().toStringUtf8()).isEqualTo("1");
    assertThat(events)
        .filteredOn(response -> response.getWatchId() != 0)
        .allMatch(response -> !response.getEvents(0).hasPrevKv());
  }

  @Test
  void storeIsAskedToKeepOnlyValuesThatWatchersWillNeed() {
    create("a", request -> request.setPrevKv(true));
    create("b", request -> request);
    write(history.put("a", "1".repeat(1000)));
    write(history.put("b", "1".repeat(1000)));
    write(history.put("a", "2".repeat(1000)));
    assertThat(last().getEvents(0).getPrevKv().getValue().toStringUtf8())
        .isEqualTo("1".repeat(1000));
    assertThat(history.keptRevisions()).containsExactly(2L, 4L);
  }

  @Test
  void previousValuesAreReadOnlyForKeysWhoseWatchersRequestThem() {
    history.put("b", "1".repeat(1000));
    history.put("c", "1".repeat(1000));
    create("a", request -> request.setPrevKv(true));
    create("b", request -> request);
    int before = history.reads();
    write(history.put("b", "2".repeat(1000)));
    write(history.put("c", "2".repeat(1000)));
    assertThat(history.reads()).isEqualTo(before);
  }

  @Test
  void progressResponseFollowsAllEarlierEvents() {
    for (int i = 0; i < 2500; i++) {
      history.put("a", "x");
    }
    sink.setCredit(2);
    create("a", request -> request.setStartRevision(1));
    requestProgress();
    assertThat(sink.responses).hasSize(2); // The creation and the first thousand revisions.
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    assertThat(last().getWatchId()).isEqualTo(-1);
    assertThat(last().getHeader().getRevision()).isEqualTo(2501);
    assertThat(sink.responses.stream().mapToInt(WatchResponse::getEventsCount).sum())
        .isEqualTo(2500);
  }

  private List<Long> progress() {
    return sink.responses.stream()
        .filter(response -> response.getWatchId() == -1)
        .map(response -> response.getHeader().getRevision())
        .toList();
  }

  private void putAfter(long millis, String key) {
    runtime.advance(Duration.ofMillis(millis));
    write(history.put(key, "x"));
  }

  @Test
  void progressFollowsRevisionOnlyShortlyAfterRequest() {
    create("a", request -> request.setProgressNotify(true));
    putAfter(0, "other");
    putAfter(10, "other");
    requestProgress();
    putAfter(0, "other");
    putAfter(100, "other");
    putAfter(10, "other");
    assertThat(progress()).containsExactly(3L, 4L, 5L);
  }

  @Test
  void progressUpdatesAreCoalescedButAnswersAreNot() {
    create("a", request -> request);
    requestProgress();
    for (int i = 0; i < 10; i++) {
      putAfter(0, "other");
    }
    assertThat(progress()).containsExactly(1L, 2L);
    runtime.advance(Duration.ofMillis(3));
    requestProgress();
    assertThat(progress()).containsExactly(1L, 2L, 11L, 11L);
  }

  @Test
  void allStreamsShareOneProgressUpdatePerMillisecond() {
    for (int i = 0; i < 20; i++) {
      stream = open(sink);
      create("a", request -> request);
      requestProgress();
    }
    for (int i = 0; i < 100; i++) {
      putAfter(1, "other");
    }
    assertThat(progress()).hasSize(20 + 100);
  }

  @Test
  void eventReplacesProgressUpdateIfAllWatchersReceiveIt() {
    create("a", request -> request);
    requestProgress();
    putAfter(10, "a");
    putAfter(10, "a");
    assertThat(progress()).containsExactly(1L);
    create("b", request -> request);
    putAfter(10, "a");
    assertThat(progress()).endsWith(4L);
  }

  @Test
  void progressUpdatesDoNotPileUpForSlowClient() {
    create("a", request -> request);
    sink.setCredit(0);
    requestProgress();
    putAfter(10, "other");
    putAfter(10, "other");
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    assertThat(progress()).containsExactly(1L, 3L);
  }

  @Test
  void progressBeginsJustBeforeStartRevision() {
    create("a", request -> request.setStartRevision(4));
    requestProgress();
    putAfter(10, "other");
    putAfter(10, "other");
    requestProgress();
    assertThat(progress()).containsExactly(3L, 3L);
  }

  @Test
  void onlyIdleWatchersReceiveProgressNotifications() {
    create("a", request -> request.setProgressNotify(true));
    create("b", request -> request.setProgressNotify(true));
    create("b", request -> request);
    write(history.put("a", "1"));
    hub.start();
    runtime.advance(Duration.ofMinutes(10));
    runHub();
    assertThat(sink.responses).hasSize(5);
    assertThat(last().getWatchId()).isEqualTo(1);
    assertThat(last().getEventsCount()).isZero();
    assertThat(last().getHeader().getRevision()).isEqualTo(2);
  }

  @Test
  void largeRevisionIsSplitOnlyIfRequested() {
    hub = hub(WatchConfig.of(MemoryPlan.DEFAULT, 1024, Duration.ofMinutes(10)));
    stream = open(sink);
    create("k", request -> request.setRangeEnd(ByteString.copyFromUtf8("l")).setFragment(true));
    create("k", request -> request.setRangeEnd(ByteString.copyFromUtf8("l")));
    Map<String, Optional<String>> changes = new LinkedHashMap<>();
    IntStream.range(0, 10).forEach(i -> changes.put("k" + i, Optional.of("x".repeat(200 * 1024))));
    write(history.write(changes));
    List<WatchResponse> fragments =
        sink.responses.stream().filter(r -> r.getWatchId() == 0 && !r.getCreated()).toList();
    assertThat(fragments).hasSizeGreaterThan(3);
    assertThat(fragments.subList(0, fragments.size() - 1)).allMatch(WatchResponse::getFragment);
    assertThat(fragments.get(fragments.size() - 1).getFragment()).isFalse();
    assertThat(fragments).allMatch(fragment -> fragment.getSerializedSize() < 513 * 1024);
    assertThat(fragments.stream().mapToInt(WatchResponse::getEventsCount).sum()).isEqualTo(10);
    assertThat(sink.responses.stream().filter(r -> r.getWatchId() == 1)).hasSize(2);
  }

  @Test
  void slowStreamReceivesAllEventsWithBoundedBuffer() {
    create("a", request -> request);
    sink.setCredit(0);
    long buffered = 0;
    for (int i = 0; i < 20_000; i++) {
      write(history.put("a", "x".repeat(1000)));
      buffered = Math.max(buffered, stream.outboxBytes());
    }
    assertThat(buffered).isLessThan(WatchConfig.DEFAULT.streamBufferBytesMax() + 2048);
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    assertThat(sink.responses.stream().flatMap(r -> r.getEventsList().stream()))
        .extracting(event -> event.getKv().getModRevision())
        .containsExactlyElementsOf(IntStream.range(2, 20_002).mapToObj(i -> (long) i).toList());
  }

  /** The client accepts about a third of the events. */
  @Test
  void watchersOfSlowStreamAreServedFairly() {
    int watchers = 100;
    int rounds = 3_000;
    for (int i = 0; i < watchers; i++) {
      create("a", request -> request);
    }
    sink.responses.clear();
    for (int i = 0; i < rounds; i++) {
      sink.setCredit(1); // One batch of about thirty responses.
      stream.onReady();
      write(history.put("a", "x".repeat(1000)));
    }
    long[] revisions = new long[watchers];
    sink.responses.forEach(
        response -> revisions[(int) response.getWatchId()] = response.getHeader().getRevision());
    assertThat(LongStream.of(revisions).min().orElseThrow()).isGreaterThan(rounds / 2);
  }

  @Test
  void unsyncedWatchersShareHistoryReads() {
    int watchers = 30;
    for (int i = 0; i < watchers; i++) {
      create("a", request -> request.setStartRevision(2));
    }
    sink.setCredit(0);
    for (int i = 0; i < 100; i++) {
      write(history.put("a", "x".repeat(1000)));
    }
    int before = history.reads();
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    assertThat(history.reads() - before).isLessThan(watchers);
    assertThat(sink.responses.stream().mapToInt(WatchResponse::getEventsCount).sum())
        .isEqualTo(100 * watchers);
  }

  @Test
  void compactionCancelsWatcherThatLagsBehindIt() {
    create("a", request -> request);
    sink.setCredit(0);
    for (int i = 0; i < 3000; i++) {
      write(history.put("a", "x".repeat(1000)));
    }
    history.compact(2900);
    sink.setCredit(Long.MAX_VALUE);
    stream.onReady();
    runHub();
    assertThat(last().getCanceled()).isTrue();
    assertThat(last().getCompactRevision()).isEqualTo(2900);
  }

  @Test
  void eventsDroppedFromLiveQueueAreReadFromHistory() throws Exception {
    create("a", request -> request);
    for (int i = 0; i < 100; i++) {
      RevisionEvents written = history.put("a", "x".repeat(1 << 20));
      hub.onApplied(List.of(written), written.revision());
    }
    int before = history.reads();
    runHub();
    assertThat(history.reads()).isGreaterThan(before);
    assertThat(sink.responses.stream().flatMap(r -> r.getEventsList().stream()))
        .extracting(event -> event.getKv().getModRevision())
        .containsExactlyElementsOf(IntStream.range(2, 102).mapToObj(i -> (long) i).toList());
  }

  @Test
  void slowHistoryReadsDoNotBlockLiveFeed() throws Exception {
    String fullResponse = "x".repeat(1 << 20);
    for (int i = 0; i < 50; i++) {
      history.put("a", fullResponse);
    }
    stream.onRequest(
        WatchRequest.newBuilder()
            .setCreateRequest(KeySpan.of("a").watch().setStartRevision(2))
            .build());
    nanosPerRead = Duration.ofMillis(2).toNanos();
    boolean options = hub.runOnce();
    assertThat(options).isTrue();
    assertThat(history.reads()).isEqualTo(3);
    runHub();
    assertThat(history.reads()).isEqualTo(50);
    assertThat(sink.responses).hasSize(51);
  }

  @Test
  void failedHubEndsAllStreamsAndReportsFailure() {
    WatchSink faulty = new FaultySink();
    open(faulty);
    RecordingSink other = new RecordingSink();
    open(other);
    history.put("a", "1");
    IllegalStateException reason = new IllegalStateException("unreadable");
    history.failReads(reason);
    stream.onRequest(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("a"))
                    .setStartRevision(2))
            .build());
    runtime.runDueTasks();
    assertThat(hub.stopped())
        .failsWithin(Duration.ofSeconds(30))
        .withThrowableThat()
        .withCause(reason);
    assertThat(sink.failure).isEqualTo(KvError.SERVER_STOPPED);
    assertThat(other.failure).isEqualTo(KvError.SERVER_STOPPED);
    hub.close();
  }

  @Test
  void closedHubReportsNoFailure() {
    hub.start();
    hub.close();
    assertThat(hub.stopped()).succeedsWithin(Duration.ofSeconds(30));
  }

  /** A sink that violates its contract by throwing when the stream fails. */
  private static final class FaultySink implements WatchSink {
    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WatchResponse response) {}

    @Override
    public void pullRequest() {}

    @Override
    public void fail(KvError error) {
      throw new IllegalStateException("sink failed");
    }
  }
}
