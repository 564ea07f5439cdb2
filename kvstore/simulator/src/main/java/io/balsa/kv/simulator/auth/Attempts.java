package io.balsa.kv.simulator.auth;

import static io.balsa.kv.simulator.auth.Attempt.Checked.LINEARIZABLY;
import static io.balsa.kv.simulator.auth.Attempt.Checked.LOCALLY;
import static io.balsa.kv.simulator.auth.Attempt.Checked.PER_RESPONSE;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.state.auth.AuthState;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Random requests for every RPC that needs a user. An RPC without a case of its own must be reserved for root. */
final class Attempts {
  static final List<String> USERS = List.of("alice", "bob");
  static final List<String> ROLES = List.of("red", "green");
  static final List<KeySpan> KEYS = List.of(KeySpan.of("a/k"), KeySpan.of("b/k"));

  /** Ranges that touch and contain each other. None contains a {@link #leasedKey}. */
  static final List<KeySpan> SPANS =
      List.of(
          KEYS.get(0),
          KEYS.get(1),
          KeySpan.ofPrefix("a"),
          KeySpan.ofPrefix("b"),
          new KeySpan(ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("c")));

  private static final List<Rpc> ALL =
      Stream.of(Rpc.values())
          .filter(rpc ->
              !rpc.has(Rpc.Trait.STATELESS)
                  && rpc != Rpc.CLAIM_BACKUP // It would end the archive's timeline.
                  && rpc != Rpc.FINALIZE_UPGRADE // The workload of upgrades decides when.
                  && rpc != Rpc.LOG_OUT // Visitors share their tokens.
                  && rpc != Rpc.LOG_IN
                  && rpc != Rpc.AUTHENTICATE
                  && rpc != Rpc.AUTH_STATUS)
          .toList();
  private static final List<Rpc> FREQUENT =
      List.of(Rpc.RANGE, Rpc.PUT, Rpc.PUT, Rpc.TXN, Rpc.WATCH);
  private static final Predicate<Rights> ANY_USER = rights -> true;

  private final SplittableRandom random;
  private final LongSupplier lease;
  private int created;

  // The attempt that is being created.
  private Rpc rpc = Rpc.RANGE;
  private Predicate<Rights> needs = ANY_USER;
  private ByteString value = ByteString.EMPTY;

  /** @param lease returns a lease that has exactly its {@link #leasedKey}, or doesn't exist */
  Attempts(SplittableRandom random, LongSupplier lease) {
    this.random = random;
    this.lease = lease;
  }

  static KeySpan leasedKey(long lease) {
    return KeySpan.of("c/" + lease);
  }

  static <T> T pick(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  Attempt next() {
    return next(pick(random, random.nextBoolean() ? ALL : FREQUENT));
  }

  Attempt next(Rpc chosen) {
    rpc = chosen;
    needs = ANY_USER;
    value = ByteString.copyFromUtf8("attempt " + ++created);
    boolean coin = random.nextBoolean();
    long id = lease.getAsLong();
    KeySpan span = pick(random, SPANS);
    KeySpan key = pick(random, KEYS);
    KeySpan queue = KeySpan.ofPrefix(key.key().toStringUtf8() + "/");
    LeaderKey leader =
        LeaderKey.newBuilder().setName(key.key()).setKey(key.key()).setRev(1).build();
    return switch (rpc) {
      case RANGE ->
          reading(span).checked(coin ? LOCALLY : LINEARIZABLY, span.range().setSerializable(coin));
      case RANGE_STREAM -> reading(span).checked(PER_RESPONSE, span.range().setSerializable(coin));
      case PUT ->
          checked(
              LINEARIZABLY, random.nextInt(8) == 0 ? put(leasedKey(id)).setLease(id) : put(key));
      case DELETE_RANGE -> checked(LINEARIZABLY, delete(span));
      case TXN -> checked(LINEARIZABLY, txn());
      case COMPACT ->
          needing(Rights::isRoot)
              .checked(LINEARIZABLY, CompactionRequest.newBuilder().setRevision(Long.MAX_VALUE));
      case WATCH ->
          reading(span)
              .checked(
                  LOCALLY,
                  WatchRequest.newBuilder()
                      .setCreateRequest(span.watch().setStartRevision(coin ? 1 : 0)));
      case LEASE_GRANT -> checked(LINEARIZABLY, LeaseGrantRequest.newBuilder().setTTL(1));
      case LEASE_REVOKE ->
          writing(leasedKey(id)).checked(LINEARIZABLY, LeaseRevokeRequest.newBuilder().setID(id));
      case LEASE_KEEP_ALIVE ->
          writing(leasedKey(id))
              .checked(LINEARIZABLY, LeaseKeepAliveRequest.newBuilder().setID(id));
      case LEASE_TIME_TO_LIVE ->
          reading(leasedKey(id))
              .checked(LINEARIZABLY, LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true));
      case LOCK ->
          reading(queue)
              .writing(queue)
              .checked(PER_RESPONSE, LockRequest.newBuilder().setName(key.key()));
      case CAMPAIGN ->
          reading(queue)
              .writing(queue)
              .checked(PER_RESPONSE, CampaignRequest.newBuilder().setName(key.key()));
      case LEADER, OBSERVE ->
          reading(queue).checked(PER_RESPONSE, LeaderRequest.newBuilder().setName(key.key()));
      case UNLOCK ->
          reading(key)
              .writing(key)
              .checked(LINEARIZABLY, UnlockRequest.newBuilder().setKey(key.key()));
      case PROCLAIM ->
          reading(key)
              .writing(key)
              .checked(LINEARIZABLY, ProclaimRequest.newBuilder().setLeader(leader));
      case RESIGN ->
          reading(key)
              .writing(key)
              .checked(LINEARIZABLY, ResignRequest.newBuilder().setLeader(leader));
      case LIST_KEYS ->
          reading(KeySpan.ofPrefix(span.key()))
              .checked(
                  LOCALLY, ListKeysRequest.newBuilder().setPrefix(span.key()).setSeparator("/"));
      case KEY_HISTORY ->
          reading(key).checked(LOCALLY, KeyHistoryRequest.newBuilder().setKey(key.key()));
      default -> withoutKeys(coin);
    };
  }

  private Attempt withoutKeys(boolean coin) {
    String user = pick(random, USERS);
    String role = coin ? AuthState.ROOT : pick(random, ROLES);
    return switch (rpc) {
      case LEASE_LEASES, MEMBER_LIST, STATUS, CLUSTER_STATUS, REVISION_AT ->
          checked(PER_RESPONSE, empty());
      case ALARM ->
          coin
              ? checked(PER_RESPONSE, empty())
              : needing(Rights::isRoot)
                  .checked(
                      LINEARIZABLY,
                      AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.DEACTIVATE));
      case HASH, HASH_KV, SNAPSHOT, DIAGNOSTICS ->
          needing(Rights::isRoot).checked(PER_RESPONSE, empty());
      case DEFRAGMENT, LOG_LEVEL -> needing(Rights::isRoot).checked(LOCALLY, empty());
      case SET_LIMIT ->
          needing(Rights::isRoot)
              .checked(
                  LINEARIZABLY,
                  SetLimitRequest.newBuilder()
                      .setRate(RateLimit.newBuilder().setClient(user))
                      .setRemove(true));
      case USER_ADD ->
          needing(Rights::isRoot)
              .checked(LINEARIZABLY, Administrator.withoutPassword(AuthState.ROOT));
      case USER_GET ->
          needing(rights -> rights.isRoot() || rights.isUser(user))
              .checked(LINEARIZABLY, AuthUserGetRequest.newBuilder().setName(user));
      case ROLE_GET ->
          needing(rights -> rights.isRoot() || rights.hasRole(role))
              .checked(LINEARIZABLY, AuthRoleGetRequest.newBuilder().setRole(role));
      default -> needing(Rights::isRoot).checked(LINEARIZABLY, empty());
    };
  }

  private PutRequest.Builder put(KeySpan key) {
    return PutRequest.newBuilder().setKey(key.key()).setValue(value).setPrevKv(changes(key));
  }

  private DeleteRangeRequest.Builder delete(KeySpan span) {
    return span.delete().setPrevKv(changes(span));
  }

  /**
   * Records the rights that a write to these keys needs. Returns whether it also requests the previous values, which is chosen at
   * random.
   */
  private boolean changes(KeySpan span) {
    boolean withPrevious = random.nextInt(3) == 0;
    needing(rights -> rights.writes(span) && (!withPrevious || rights.reads(span)));
    return withPrevious;
  }

  private TxnRequest.Builder txn() {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(operation());
    if (random.nextBoolean()) {
      KeySpan key = pick(random, KEYS);
      reading(key);
      txn.addCompare(Compare.newBuilder().setKey(key.key()).setVersion(0)).addFailure(operation());
    }
    return txn;
  }

  private RequestOp.Builder operation() {
    KeySpan span = pick(random, SPANS);
    RequestOp.Builder op = RequestOp.newBuilder();
    return switch (random.nextInt(7)) {
      case 0 -> op.setRequestTxn(txn());
      case 1 -> op.setRequestDeleteRange(delete(span));
      case 2, 3 -> op.setRequestPut(put(pick(random, KEYS)));
      default -> {
        reading(span);
        yield op.setRequestRange(span.range());
      }
    };
  }

  private Message.Builder empty() {
    return ApiServices.prototypes(rpc.fullName()).request().toBuilder();
  }

  private Attempts reading(KeySpan keys) {
    return needing(rights -> rights.reads(keys));
  }

  private Attempts writing(KeySpan keys) {
    return needing(rights -> rights.writes(keys));
  }

  private Attempts needing(Predicate<Rights> more) {
    needs = needs.and(more);
    return this;
  }

  private Attempt checked(Attempt.Checked checked, Message.Builder request) {
    return new Attempt(rpc, request.build(), checked, needs, value);
  }
}
