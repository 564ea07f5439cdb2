package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.bytes;
import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchEvent.EventType;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All calls of jetcd's Watch and Lease APIs, with every option that is sent to the server. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class JetcdWatchTest {
  private Cluster cluster;
  private Client client;
  private Watch watch;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
    client = Jetcd.connect(cluster);
    watch = client.getWatchClient();
  }

  @AfterAll
  void stop() {
    client.close();
    cluster.close();
  }

  private long put(String key, String value) throws Exception {
    return join(client.getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  /** Records what a watcher receives, in order. */
  private static final class Recorder {
    final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    final AtomicInteger ended = new AtomicInteger();

    void response(WatchResponse response) {
      responses.add(response);
      events.addAll(response.getEvents());
    }

    void end() {
      ended.incrementAndGet();
    }

    WatchEvent event() throws InterruptedException {
      WatchEvent event = events.poll(30, TimeUnit.SECONDS);
      assertThat(event).as("next event").isNotNull();
      return event;
    }

    WatchResponse response() throws InterruptedException {
      WatchResponse response = responses.poll(30, TimeUnit.SECONDS);
      assertThat(response).as("next response").isNotNull();
      return response;
    }
  }

  @Test
  void everyWatchOverloadDeliversEvents() throws Exception {
    ByteSequence key = bytes("ways/k");
    long from = put("ways/k", "0");
    WatchOption option = WatchOption.builder().withRevision(from).build();
    Recorder recorder = new Recorder();
    try (Watch.Watcher w1 = watch.watch(key, option, Watch.listener(recorder::response));
        Watch.Watcher w2 = watch.watch(key, option, recorder::response);
        Watch.Watcher w3 = watch.watch(key, option, recorder::response, recorder.failures::add);
        Watch.Watcher w4 = watch.watch(key, option, recorder::response, recorder::end);
        Watch.Watcher w5 =
            watch.watch(key, option, recorder::response, recorder.failures::add, recorder::end)) {
      for (int i = 0; i < 5; i++) {
        assertThat(recorder.event().getKeyValue().getModRevision()).isEqualTo(from);
      }
      for (Watch.Watcher watcher : new Watch.Watcher[] {w1, w2, w3, w4, w5}) {
        assertThat(watcher.isClosed()).isFalse();
        watcher.close();
        assertThat(watcher.isClosed()).isTrue();
      }
    }
    assertThat(recorder.failures).isEmpty();
    assertThat(recorder.ended).hasValue(2);
  }

  @Test
  void watchWithoutRevisionStartsAtCreation() throws Exception {
    ByteSequence key = bytes("now/k");
    List<Recorder> recorders = Stream.generate(Recorder::new).limit(6).toList();
    Recorder created = recorders.get(5);
    WatchOption tellCreation = WatchOption.builder().withCreateNotify(true).build();
    List<Watch.Watcher> watchers =
        List.of(
            watch.watch(key, Watch.listener(recorders.get(0)::response, recorders.get(0)::end)),
            watch.watch(key, recorders.get(1)::response),
            watch.watch(key, recorders.get(2)::response, recorders.get(2).failures::add),
            watch.watch(key, recorders.get(3)::response, recorders.get(3)::end),
            watch.watch(
                key,
                recorders.get(4)::response,
                recorders.get(4).failures::add,
                recorders.get(4)::end),
            watch.watch(
                key, tellCreation, Watch.listener(created::response, created.failures::add)));
    assertThat(created.response().isCreatedNotify()).isTrue();
    // Only the last watcher reports its creation, so put until each has received an event.
    long puts = 0;
    while (recorders.stream().anyMatch(recorder -> recorder.events.isEmpty())) {
      assertThat(++puts).isLessThan(100_000);
      put("now/k", "" + puts);
    }
    for (Recorder recorder : recorders) {
      assertThat(recorder.failures).isEmpty();
    }
    watchers.forEach(Watch.Watcher::close);
    assertThat(recorders.get(0).ended).hasValue(1);
    assertThat(recorders.get(3).ended).hasValue(1);
  }

  @Test
  void filtersExcludePutsOrDeletes() throws Exception {
    long from = put("filter/k", "1");
    join(client.getKVClient().delete(bytes("filter/k")));
    put("filter/k", "2");
    WatchOption.Builder all =
        WatchOption.builder().withRevision(from).isPrefix(true).withPrevKV(true);
    Recorder deletions = new Recorder();
    Recorder puts = new Recorder();
    try (Watch.Watcher one =
            watch.watch(
                bytes("filter/"),
                all.withNoPut(true).build(),
                Watch.listener(deletions::response));
        Watch.Watcher other =
            watch.watch(
                bytes("filter/"),
                all.withNoPut(false).withNoDelete(true).withRequireLeader(true).build(),
                Watch.listener(puts::response))) {
      WatchEvent deletion = deletions.event();
      assertThat(deletion.getEventType()).isEqualTo(EventType.DELETE);
      assertThat(deletion.getPrevKV().getValue()).isEqualTo(bytes("1"));
      assertThat(puts.event().getKeyValue().getValue()).isEqualTo(bytes("1"));
      assertThat(puts.event().getKeyValue().getValue()).isEqualTo(bytes("2"));
      assertThat(deletions.events).isEmpty();
      assertThat(one).isNotSameAs(other);
    }
  }

  @Test
  void rangeWatchExcludesEndKey() throws Exception {
    long from = put("range/a", "1");
    put("range/c", "1");
    put("range/b", "1");
    Recorder recorder = new Recorder();
    WatchOption option =
        WatchOption.builder().withRevision(from).withRange(bytes("range/c")).build();
    try (Watch.Watcher watcher =
        watch.watch(bytes("range/a"), option, Watch.listener(recorder::response))) {
      assertThat(recorder.event().getKeyValue().getKey()).isEqualTo(bytes("range/a"));
      assertThat(recorder.event().getKeyValue().getKey()).isEqualTo(bytes("range/b"));
      assertThat(watcher.isClosed()).isFalse();
    }
  }

  @Test
  void progressIsReportedOnRequest() throws Exception {
    long from = put("progress/k", "1");
    try (Client own = Jetcd.connect(cluster)) {
      Recorder recorder = new Recorder();
      WatchOption option =
          WatchOption.builder().withRevision(from).withProgressNotify(true).build();
      try (Watch.Watcher watcher =
          own.getWatchClient()
              .watch(bytes("progress/k"), option, Watch.listener(recorder::response))) {
        recorder.event();
        recorder.responses.clear();
        watcher.requestProgress();
        WatchResponse progress = recorder.response();
        assertThat(progress.isProgressNotify()).isTrue();
        assertThat(progress.getHeader().getRevision()).isGreaterThanOrEqualTo(from);
        own.getWatchClient().requestProgress();
        assertThat(recorder.response().isProgressNotify()).isTrue();
      }
    }
  }

  @Test
  void watchFromCompactedRevisionReportsCompactedRevision() throws Exception {
    long first = put("compacted/k", "1");
    long last = put("compacted/k", "2");
    join(client.getKVClient().compact(last));
    // Wait with a linearizable read until each member has applied the compaction. Before that, it
    // would still send the events.
    for (var member : cluster.members()) {
      try (MemberClient reader = new MemberClient(cluster, member.number())) {
        reader.get("compacted/k");
      }
    }
    Recorder recorder = new Recorder();
    try (Watch.Watcher watcher =
        watch.watch(
            bytes("compacted/k"),
            WatchOption.builder().withRevision(first).build(),
            Watch.listener(recorder::response, recorder.failures::add, recorder::end))) {
      Throwable failure = recorder.failures.poll(30, TimeUnit.SECONDS);
      assertThat(failure)
          .isInstanceOfSatisfying(
              CompactedException.class,
              compacted -> assertThat(compacted.getCompactedRevision()).isEqualTo(last));
      assertThat(watcher).isNotNull();
    }
  }

  @Test
  void leaseIsRenewedUntilStreamCloses() throws Exception {
    Lease leases = client.getLeaseClient();
    long ttl = 4; // Long enough for a busy machine to renew it in time.
    long lease = join(leases.grant(ttl, 10, TimeUnit.SECONDS)).getID();
    PutOption leased = PutOption.builder().withLeaseId(lease).build();
    long from =
        join(client.getKVClient().put(bytes("alive/k"), bytes("1"), leased))
            .getHeader()
            .getRevision();
    BlockingQueue<LeaseKeepAliveResponse> renewals = new LinkedBlockingQueue<>();
    CloseableClient keeper = leases.keepAlive(lease, new KeepAliveObserver(renewals));
    for (int i = 0; i < 4; i++) {
      LeaseKeepAliveResponse response = renewals.poll(30, TimeUnit.SECONDS);
      assertThat(response).isNotNull();
      assertThat(response.getTTL()).isEqualTo(ttl);
    }
    assertThat(join(client.getKVClient().get(bytes("alive/k"))).getCount()).isEqualTo(1);
    keeper.close();
    Recorder recorder = new Recorder();
    WatchOption option = WatchOption.builder().withRevision(from).withNoPut(true).build();
    try (Watch.Watcher watcher =
        watch.watch(bytes("alive/k"), option, Watch.listener(recorder::response))) {
      assertThat(recorder.event().getEventType()).isEqualTo(EventType.DELETE);
      assertThat(watcher.isClosed()).isFalse();
    }
  }

  /** Records responses and ignores the end of the stream. */
  private record KeepAliveObserver(BlockingQueue<LeaseKeepAliveResponse> responses)
      implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
