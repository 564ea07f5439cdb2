package io.balsa.kv.simulator.careless;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A client that writes through all histories of a run, and judges only by the responses that it gets. Histories differ in their cluster id. */
final class RevisionOracle {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString END = ByteString.copyFromUtf8("l");

  private final StoreRun run;
  private final SimClient client;
  private final NavigableMap<Long, String> byRevision = new TreeMap<>();

  /** The acknowledged writes of each history by their revisions, in the order in which the histories have first answered. */
  private final Map<Long, NavigableMap<Long, String>> histories = new LinkedHashMap<>();

  private long latest;
  private long latestSince;
  private int writes;

  RevisionOracle(StoreRun run, SimClient client) {
    this.run = run;
    this.client = client;
  }

  /** Puts a new key, whose value is a {@link LastCopyOracle#mark}. */
  void write(SimMember member) {
    String mark = LastCopyOracle.mark(writes++);
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(KEY.concat(ByteString.copyFromUtf8(Integer.toString(writes))))
            .setValue(ByteString.copyFromUtf8(mark))
            .build();
    long start = run.now();
    client
        .pin(member)
        .call(
            Rpc.PUT,
            put,
            Duration.ofSeconds(5),
            (Reply<PutResponse> reply) -> {
              if (reply.isOk()) {
                onAcknowledged(reply.response().getHeader(), mark, start);
              }
            });
  }

  private void onAcknowledged(ResponseHeader header, String mark, long start) {
    long revision = header.getRevision();
    if (!histories.containsKey(header.getClusterId())) {
      run.check(
          byRevision.ceilingKey(revision) == null,
          "NoRevisionReused",
          "a new history begins at revision %d, but a client has seen %s",
          revision,
          byRevision.lastEntry());
      latest = header.getClusterId();
      latestSince = run.now();
    }
    run.check(
        header.getClusterId() == latest || start < latestSince,
        "OneClusterServes",
        "the replaced cluster %x acknowledges %s",
        header.getClusterId(),
        mark);
    String other = byRevision.put(revision, mark);
    run.check(other == null, "NoRevisionReused", "revision %d is %s and %s", revision, other, mark);
    histories.computeIfAbsent(header.getClusterId(), _ -> new TreeMap<>()).put(revision, mark);
  }

  int histories() {
    return histories.size();
  }

  /** Returns the values that the latest history has acknowledged. */
  Set<String> acknowledged() {
    return new TreeSet<>(histories.getOrDefault(latest, new TreeMap<>()).values());
  }

  int acknowledgedCount() {
    return byRevision.size();
  }

  /** Resumes a watch after the first and the last write of each abandoned history. Blocks until each is told to read again. */
  void resumeWatches(SimMember member) {
    histories.forEach((cluster, seen) -> {
      if (cluster != latest) {
        List.of(seen.firstKey(), seen.lastKey()).forEach(revision -> resumeAfter(revision, member));
      }
    });
  }

  private void resumeAfter(long revision, SimMember member) {
    List<WatchResponse> responses = new ArrayList<>();
    SimCall watch =
        client.pin(member).open(Rpc.WATCH, Receiver.<WatchResponse>of(responses::add, _ -> {}));
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder().setKey(KEY).setRangeEnd(END).setStartRevision(revision + 1);
    watch.send(WatchRequest.newBuilder().setCreateRequest(request).build());
    run.world().await(() -> responses.size() > 1, 10 * run.electionNanos());
    watch.cancel();
    Optional<WatchResponse> first = responses.stream().skip(1).findFirst();
    run.check(
        first.filter(response -> response.getCompactRevision() > revision).isPresent(),
        "WatchersReadAgain",
        "a watch after revision %d of an abandoned history gets %s",
        revision,
        first.map(response -> response.getEventsCount() + " events").orElse("nothing"));
  }
}
