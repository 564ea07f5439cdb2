package io.balsa.kv.simulator.progress;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.KeepAlive;
import io.balsa.kv.simulator.run.StoreRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Clients that know all members, and write, read, watch and renew at a steady pace. Judges only by their responses. */
final class SteadyClients {
  /** The deadline of each call, which is etcdctl's default. */
  static final Duration DEADLINE = Duration.ofSeconds(5);

  private static final int FAILED_PERCENT_MAX = 10;
  private static final long TTL_SECONDS = 5;

  private final StoreRun run;
  private final String hardship;
  private final KeySpan key;
  private final KeySpan abandonedKey;
  private final SimClient client;
  private final KeepAlive keepAlive;

  /** The longest permitted time between two successes. A write may wait for an earlier flush or queue, and then for its own. */
  private final long gapNanosMax;

  /** The time of the latest success of each kind. */
  private final Map<Rpc, Long> servedNanos = new EnumMap<>(Rpc.class);

  private final Set<Long> terms = new TreeSet<>();
  private final List<Reply<?>> failures = new ArrayList<>();
  private int calls;
  private int openCalls;
  private long startNanos;
  private long heldLease;
  private long watchedRevision;
  private @Nullable SimCall watch;
  private boolean hasAbandonedLeaseEnded;
  private boolean isFinished;

  SteadyClients(StoreRun run, String hardship) {
    this.run = run;
    this.hardship = hardship;
    this.key = KeySpan.of("steady/" + hardship);
    this.abandonedKey = KeySpan.of("steady/" + hardship + "/abandoned");
    this.client = run.cluster().clients().create("steady");
    this.keepAlive =
        new KeepAlive(run, run.cluster().clients().create("steady-holder").requireLeader());
    this.gapNanosMax = 4 * run.electionNanos();
  }

  /** Blocks until the leases exist. */
  void start() {
    heldLease = grant();
    keepAlive.keep(heldLease);
    PutRequest abandon =
        PutRequest.newBuilder().setKey(abandonedKey.key()).setLease(grant()).build();
    ResponseHeader header =
        run.<PutResponse>served(client, Rpc.PUT, abandon).response().getHeader();
    terms.add(header.getRaftTerm());
    watchedRevision = header.getRevision();
    startNanos = run.now();
    watch(run.cluster().clients().create("steady-watcher").requireLeader());
    callRepeatedly();
  }

  private long grant() {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    return run.<LeaseGrantResponse>served(client, Rpc.LEASE_GRANT, request).response().getID();
  }

  private void callRepeatedly() {
    if (!isFinished) {
      client.moveOn();
      call(Rpc.PUT, PutRequest.newBuilder().setKey(key.key()).build(), PutResponse::getHeader);
      call(Rpc.RANGE, key.range().build(), RangeResponse::getHeader);
      run.after(run.electionNanos() / 2, this::callRepeatedly);
    }
  }

  private <R> void call(Rpc rpc, Message request, Function<R, ResponseHeader> header) {
    calls++;
    openCalls++;
    client.<R>call(
        rpc,
        request,
        DEADLINE,
        reply -> {
          openCalls--;
          if (reply.isOk()) {
            servedNanos.put(rpc, run.now());
            terms.add(header.apply(reply.response()).getRaftTerm());
          } else {
            failures.add(reply);
          }
        });
  }

  private void watch(SimClient watcher) {
    if (!isFinished) {
      var create = KeySpan.ofPrefix(key.key()).watch().setStartRevision(watchedRevision + 1);
      Runnable resume = () -> run.after(100 * MILLI, () -> watch(watcher));
      watch =
          watcher.open(
              Rpc.WATCH, Receiver.<WatchResponse>of(this::onEvents, status -> resume.run()));
      watch.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
  }

  private void onEvents(WatchResponse response) {
    for (Event event : response.getEventsList()) {
      servedNanos.put(Rpc.WATCH, run.now());
      watchedRevision = event.getKv().getModRevision();
      hasAbandonedLeaseEnded |= event.getKv().getKey().equals(abandonedKey.key());
    }
  }

  void checkProgress() {
    run.check(
        terms.size() == 1,
        "LeadershipStays",
        "with %s, clients have seen the terms %s",
        hardship,
        terms);
    for (Rpc rpc : List.of(Rpc.PUT, Rpc.RANGE, Rpc.WATCH)) {
      long gap = run.now() - servedNanos.getOrDefault(rpc, startNanos);
      run.check(
          gap <= gapNanosMax,
          "BoundedGap",
          "with %s, no %s was served for %d ms\n%s",
          hardship,
          rpc,
          gap / MILLI,
          run.cluster());
    }
    run.check(
        run.now() - Math.max(startNanos, keepAlive.renewedNanos()) < TTL_SECONDS * SECOND,
        "RenewalsAreAnswered",
        "with %s, no renewal has succeeded for a TTL",
        hardship);
    // Allow more than the TTL: the leader's clock may run a fifth slower, and it looks for expired
    // leases only periodically.
    long expiryNanosMax = TTL_SECONDS * SECOND * 5 / 4 + SECOND + gapNanosMax;
    run.check(
        hasAbandonedLeaseEnded || run.now() - startNanos < expiryNanosMax,
        "AbandonedLeasesEnd",
        "with %s, a lease of %d s has lasted for %d ms",
        hardship,
        TTL_SECONDS,
        expiryNanosMax / MILLI);
  }

  /** Blocks until the last calls have ended, and checks the totals. */
  void finish() {
    isFinished = true;
    Objects.requireNonNull(watch).cancel();
    run.awaitNone(() -> openCalls > 0 ? Optional.of("a call doesn't end") : Optional.empty());
    run.check(
        100 * failures.size() <= FAILED_PERCENT_MAX * calls,
        "MostCallsSucceed",
        "with %s, %d of %d calls have failed: %s",
        hardship,
        failures.size(),
        calls,
        failures);
    Reply<?> revoked =
        run.served(
            client,
            Rpc.LEASE_REVOKE,
            LeaseRevokeRequest.newBuilder().setID(heldLease).build(),
            KvError.LEASE_NOT_FOUND);
    run.check(
        revoked.isOk(), "RenewedLeasesSurvive", "with %s, lease %x has ended", hardship, heldLease);
    keepAlive.finish();
  }
}
