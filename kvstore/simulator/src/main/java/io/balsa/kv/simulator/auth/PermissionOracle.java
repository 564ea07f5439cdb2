package io.balsa.kv.simulator.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.admin.KeyHistoryResponse;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A caller without permission gets no data and changes nothing, and a caller with permission isn't denied. A put must be
 * permitted at its own log index. A response must be permitted by a policy that is recent enough for its request.
 */
final class PermissionOracle implements CallOracle {
  /** The calls that must work without a quorum, according to {@code docs/store/security.md}. */
  private static final List<Rpc> DIAGNOSES =
      List.of(
          Rpc.STATUS,
          Rpc.CLUSTER_STATUS,
          Rpc.DIAGNOSTICS,
          Rpc.SNAPSHOT,
          Rpc.LOG_LEVEL,
          Rpc.LIST_KEYS,
          Rpc.KEY_HISTORY);

  private final StoreRun run;
  private final PolicyHistory policies;
  private final Map<SimCall, Visit> visits = new HashMap<>();
  private final Map<ByteString, Visit> writers = new HashMap<>();
  private final Map<SimCall, Long> loginIndexes = new HashMap<>();
  private final Map<String, Token> tokens = new HashMap<>();
  private final Map<List<ByteString>, Boolean> verifiedPasswords = new HashMap<>();

  /** The log indexes of the revisions that visitors have put. */
  private final NavigableMap<Long, Long> indexByRevision = new TreeMap<>(Map.of(0L, 0L));

  PermissionOracle(StoreRun run, PolicyHistory policies) {
    this.run = run;
    this.policies = policies;
    run.cluster().clients().observe(this);
    run.cluster().history().addListener(this::onRevision);
  }

  /** Starts to check a call that has just been opened. The call must send no request other than the attempt's. */
  void follow(SimCall call, Attempt attempt) {
    call.member()
        .process()
        .ifPresent(process -> {
          Visit visit = new Visit(call, attempt, process);
          visits.put(call, visit);
          writers.put(attempt.value(), visit);
        });
  }

  private void onRevision(long revision, List<Event> events) {
    for (Event event : events) {
      Visit writer = writers.get(event.getKv().getValue());
      if (writer != null) {
        long index = policies.log().indexOf(writer.attempt.value());
        indexByRevision.put(revision, index);
        run.check(
            writer.isPermittedBy(policies.at(index)),
            "NoChangeWithoutPermission",
            "%s has written at index %d",
            writer,
            index);
      }
    }
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    Visit visit = visits.get(call);
    if (visit != null) {
      visit.onRequest();
    } else if (call.rpc() == Rpc.AUTHENTICATE) {
      loginIndexes.put(call, policies.log().lastIndex());
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Visit visit = visits.get(call);
    if (visit != null) {
      visit.onSend(response);
    } else if (response instanceof AuthenticateResponse login) {
      onLogin(call, (AuthenticateRequest) call.request(), login.getToken());
    }
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    Visit visit = visits.remove(call);
    Token token = tokens.get(call.token());
    if (visit != null && visit.arrival != null) {
      visit.onEnd(status);
    } else if (visit == null && token != null) {
      call.member().process().ifPresent(token::onUse);
    }
  }

  private void onLogin(SimCall call, AuthenticateRequest login, String token) {
    List<Long> epochs =
        policies.since(loginIndexes.getOrDefault(call, 0L)).stream()
            .filter(policy -> policy.state().enabled() && hasPassword(policy, login))
            .map(policy -> policy.epoch(login.getName()))
            .distinct()
            .toList();
    run.check(
        !epochs.isEmpty(),
        "NoLoginWithoutPassword",
        "%s has accepted '%s'",
        call,
        login.getPassword());
    tokens.put(
        token,
        new Token(
            login.getName(),
            epochs,
            call.member().process().orElseThrow(),
            policies.sessions(Token.digest(token))));
  }

  private boolean hasPassword(Policy policy, AuthenticateRequest login) {
    ByteString hash =
        policy.state().user(login.getName()).map(User::getPassword).orElse(ByteString.EMPTY);
    ByteString password = login.getPasswordBytes();
    return !hash.isEmpty()
        && verifiedPasswords.computeIfAbsent(
            List.of(hash, password),
            pair -> BCrypt.verifyer().verify(password.toByteArray(), hash.toByteArray()).verified);
  }

  /** Returns a revision that the data of a response has reached; 0 if it contains no keys. */
  private static long revisionOf(Message response) {
    if (response instanceof WatchResponse watch) {
      return watch.getEventsList().stream()
          .mapToLong(event -> event.getKv().getModRevision())
          .max()
          .orElse(0);
    } else if (response instanceof RangeResponse range) {
      return range.getHeader().getRevision();
    } else if (response instanceof TxnResponse txn) {
      return txn.getHeader().getRevision();
    } else if (response instanceof ListKeysResponse list) {
      return list.getHeader().getRevision();
    }
    return response instanceof KeyHistoryResponse history ? history.getHeader().getRevision() : 0;
  }

  private static boolean reportsMissingLease(Message response) {
    return (response instanceof LeaseKeepAliveResponse renewal && renewal.getTTL() <= 0)
        || (response instanceof LeaseTimeToLiveResponse lease && lease.getKeysCount() == 0);
  }

  private static boolean isDenial(String text) {
    return Stream.of(
            KvError.PERMISSION_DENIED,
            KvError.USER_EMPTY,
            KvError.AUTH_OLD_REVISION,
            KvError.INVALID_AUTH_TOKEN)
        .anyMatch(error -> text.endsWith(error.text()));
  }

  /** Returns whether an error reveals something about the store's state, and therefore needs the same permission as a response. */
  private static boolean revealsState(CallStatus status) {
    return Statuses.is(
        status,
        KvError.FUTURE_REVISION,
        KvError.MEMBER_NOT_FOUND,
        KvError.MEMBER_BAD_URLS,
        KvError.BAD_LEADER_TRANSFEREE,
        KvError.WRONG_DOWNGRADE_VERSION_FORMAT,
        KvError.INVALID_DOWNGRADE_VERSION,
        KvError.NOT_STANDBY,
        KvError.USER_EXISTS,
        KvError.USER_NOT_FOUND,
        KvError.ROLE_EMPTY,
        KvError.ROLE_NOT_FOUND,
        KvError.PERMISSION_NOT_GIVEN,
        KvError.ELECTION_NO_LEADER,
        KvError.ELECTION_NOT_LEADER,
        KvError.PREFIX_QUOTA_EXCEEDED);
  }

  /** The log indexes that the member and the cluster had reached when a request arrived. */
  private record Arrival(long memberIndex, long clusterIndex, BooleanSupplier isTokenExpired) {}

  private final class Visit {
    final Attempt attempt;

    /** The arrival of the latest request. A stream sends another request only after a response. */
    @Nullable Arrival arrival;

    private final SimCall call;
    private final MemberProcess process;
    private final @Nullable Token token;

    // The log indexes that the member and the cluster had reached when the client opened the call.
    private final long memberStartIndex;
    private final long clusterStartIndex;
    private final long startNanos;

    Visit(SimCall call, Attempt attempt, MemberProcess process) {
      this.startNanos = process.runtime().nanoTime();
      this.memberStartIndex = policies.indexOf(process);
      this.clusterStartIndex = policies.log().lastIndex();
      this.call = call;
      this.attempt = attempt;
      this.process = process;
      this.token = tokens.get(call.token());
    }

    void onRequest() {
      arrival =
          new Arrival(
              policies.indexOf(process),
              policies.log().lastIndex(),
              token == null ? () -> false : token.onRequest(call, process));
    }

    void onSend(Message response) {
      if (token != null && call.rpc() == Rpc.WATCH) {
        token.onLastUse(call, process);
      }
      if (response instanceof WatchResponse watch && watch.getCanceled()) {
        checkRefusal(watch.getCancelReason());
      } else if (!reportsMissingLease(response)) {
        long oldest =
            switch (attempt.checked()) {
              case LOCALLY -> arrival().memberIndex;
              case LINEARIZABLY -> arrival().clusterIndex;
              case PER_RESPONSE -> policies.indexOf(process);
            };
        checkService(
            Math.max(
                oldest,
                Objects.requireNonNull(indexByRevision.floorEntry(revisionOf(response)))
                    .getValue()));
      }
    }

    void onEnd(CallStatus status) {
      if (revealsState(status)) {
        checkService(arrival().memberIndex);
      } else if (call.rpc() != Rpc.LEASE_LEASES) { // It also needs the keys of all leases.
        checkRefusal(status.text());
      }
      // Record that the member is done with the token, except for a watch. A watch uses the token
      // after a read barrier, which can outlast the call.
      if (token != null && call.rpc() != Rpc.WATCH) {
        token.onLastUse(call, process);
      }
    }

    private void checkService(long oldestIndex) {
      run.check(
          policies.since(oldestIndex).stream().anyMatch(this::isPermittedBy),
          "NoDataWithoutPermission",
          "%s was served, but has had no permission since index %d",
          this,
          oldestIndex);
      if (policies.at(oldestIndex).state().enabled()) {
        run.reach(token == null ? "served by certificate" : "served by token");
      }
    }

    /**
     * Checks that a denial is justified by the cluster's users and roles during the call, or by a change that the member has
     * applied during the call. The older state of a lagging member doesn't justify it.
     */
    private void checkRefusal(String reason) {
      if (isDenial(reason)) {
        run.reach(arrival().isTokenExpired.getAsBoolean() ? "token expired" : "permission denied");
        Stream<Policy> duringCall =
            Stream.concat(
                policies.since(clusterStartIndex).stream(),
                policies.changes(memberStartIndex, policies.indexOf(process)).stream());
        boolean mustBeServed =
            policies.since(arrival().memberIndex).stream().allMatch(this::mustBeServedBy)
                || (duringCall.allMatch(this::mustBeServedBy) && !isOverdueDiagnosis());
        run.check(!mustBeServed, "PermittedCallsSucceed", "%s was refused: %s", this, reason);
      }
    }

    private boolean mustBeServedBy(Policy policy) {
      return isPermittedBy(policy)
          && (token == null || token.mustBeAccepted(policy, process, policies.indexOf(process)));
    }

    /**
     * Returns whether a diagnostic call has waited so long that the member may check it against its own state. Such calls must be
     * answered without a quorum.
     */
    private boolean isOverdueDiagnosis() {
      return DIAGNOSES.contains(call.rpc())
          && process.runtime().nanoTime() - startNanos >= World.SECOND / 2;
    }

    boolean isPermittedBy(Policy policy) {
      if (token == null) {
        return policy.permits(call.token() == null ? call.user() : null, attempt);
      }
      return policy.permits(
          arrival().isTokenExpired.getAsBoolean() ? null : token.userIn(policy), attempt);
    }

    private Arrival arrival() {
      return Objects.requireNonNull(arrival, "the member has received no request");
    }

    @Override
    public String toString() {
      return call + " " + MessageText.of(attempt.request());
    }
  }
}
