package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/** Checks that each response of the Lease service was true at some time between its request's arrival and now. */
final class LeaseResponses implements CallOracle {
  private static final long ANSWER_NANOS_MAX = 3 * SECOND;

  private final StoreRun run;
  private final LeaseLedger ledger;
  private final LeaseOracle oracle;
  private final Map<SimCall, Deque<Request>> unanswered = new LinkedHashMap<>();

  /** A request for a lease, with the time, the revision and the lease's promised end at its arrival. */
  private record Request(SimCall call, long id, long nanos, long revision, long promisedNanos) {}

  LeaseResponses(StoreRun run, LeaseLedger ledger, LeaseOracle oracle) {
    this.run = run;
    this.ledger = ledger;
    this.oracle = oracle;
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (request instanceof LeaseKeepAliveRequest renewal) {
      add(call, renewal.getID());
      ledger.find(renewal.getID()).ifPresent(lease -> lease.renewedNanos = run.now());
    } else if (request instanceof LeaseGrantRequest grant) {
      add(call, grant.getID());
    } else if (request instanceof LeaseRevokeRequest revocation) {
      add(call, revocation.getID());
    } else if (request instanceof LeaseTimeToLiveRequest query) {
      add(call, query.getID());
    }
  }

  private void add(SimCall call, long id) {
    long promisedNanos = ledger.find(id).map(lease -> lease.promisedNanos).orElse(0L);
    unanswered
        .computeIfAbsent(call, first -> new ArrayDeque<>(1))
        .add(new Request(call, id, run.now(), run.cluster().history().revision(), promisedNanos));
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Deque<Request> requests = unanswered.get(call);
    if (requests == null) {
      return;
    }
    Request request = requests.remove();
    // Check the response in a later event. The lessor answers late renewals from an apply listener
    // that runs before the ledger's.
    run.after(0, () -> checkResponse(request, response));
  }

  private void checkResponse(Request request, Message response) {
    boolean isTrue =
        switch (request.call().rpc()) {
          case LEASE_KEEP_ALIVE -> acceptRenewal(request, (LeaseKeepAliveResponse) response);
          case LEASE_GRANT -> acceptGrant(request, (LeaseGrantResponse) response);
          case LEASE_TIME_TO_LIVE -> acceptTimeToLive(request, (LeaseTimeToLiveResponse) response);
          default -> ledger.endedSince(request.id(), request.nanos());
        };
    check(isTrue, request, response);
  }

  private boolean acceptGrant(Request request, LeaseGrantResponse response) {
    return (request.id() == 0 || request.id() == response.getID())
        && response.getTTL() >= ((LeaseGrantRequest) request.call().request()).getTTL()
        && response.getTTL() * SECOND > run.electionNanos()
        && ledger.since(response.getID(), request.nanos()).stream()
            .anyMatch(lease ->
                lease.startNanos >= request.nanos() && lease.ttlSeconds == response.getTTL());
  }

  private boolean acceptRenewal(Request request, LeaseKeepAliveResponse response) {
    if (response.getID() != request.id()) {
      return false;
    }
    if (response.getTTL() == 0) {
      return ledger.wasAbsentSince(request.id(), request.nanos());
    }
    run.reach("lease renewed");
    Optional<Incarnation> renewed = newest(request, response.getTTL());
    renewed.ifPresent(lease -> oracle.promise(lease, request.nanos()));
    return renewed.isPresent();
  }

  private boolean acceptTimeToLive(Request request, LeaseTimeToLiveResponse response) {
    if (response.getTTL() < 0) {
      return ledger.wasAbsentSince(request.id(), request.nanos());
    }
    Optional<Incarnation> found = newest(request, response.getGrantedTTL());
    long latestEndNanos = run.now() + (response.getTTL() + 1) * SECOND; // The TTL is rounded down.
    found
        .filter(lease -> lease.startNanos < request.nanos())
        .ifPresent(lease -> oracle.checkEnd(lease, latestEndNanos, request.promisedNanos()));
    boolean wantsKeys = ((LeaseTimeToLiveRequest) request.call().request()).getKeys();
    return found.isPresent()
        && (response.getTTL() - response.getGrantedTTL()) * SECOND <= run.electionNanos()
        && LongStream.rangeClosed(request.revision(), run.cluster().history().revision())
            .mapToObj(revision -> wantsKeys ? oracle.keys(request.id(), revision) : List.of())
            .anyMatch(response.getKeysList()::equals);
  }

  private Optional<Incarnation> newest(Request request, long ttlSeconds) {
    return ledger.since(request.id(), request.nanos()).stream()
        .filter(lease -> lease.ttlSeconds == ttlSeconds)
        .reduce((older, newer) -> newer);
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    Deque<Request> requests = unanswered.remove(call);
    if (requests == null || requests.isEmpty()) {
      return;
    }
    Request request = requests.element();
    if (Statuses.is(status, KvError.LEASE_EXISTS)) {
      check(ledger.existedSince(request.id(), request.nanos()), request, status);
    } else if (Statuses.is(status, KvError.LEASE_NOT_FOUND)) {
      check(ledger.wasAbsentSince(request.id(), request.nanos()), request, status);
    } else {
      check(!status.isOk(), request, "no response");
    }
  }

  /** Checks that stable members answer renewals. */
  void checkAnswered(long stableSinceNanos) {
    for (Deque<Request> requests : unanswered.values()) {
      Request oldest = requests.peek();
      if (oldest != null
          && oldest.nanos() > stableSinceNanos
          && run.isStable(oldest.call().member())) {
        check(run.now() - oldest.nanos() < ANSWER_NANOS_MAX, oldest, "no response");
      }
    }
  }

  private void check(boolean isTrue, Request request, Object answer) {
    if (!isTrue) {
      throw run.violation(
          "LeaseResponses",
          "%s for lease %x, received at %d ms: %s; existing since then: %s",
          request.call(),
          request.id(),
          request.nanos() / MILLI,
          answer instanceof Message ? MessageText.of(answer) : answer,
          ledger.since(request.id(), request.nanos()));
    }
  }
}
