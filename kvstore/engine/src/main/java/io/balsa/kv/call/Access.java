package io.balsa.kv.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.rows.SeekableKeys;
import io.balsa.raft.model.Bytes;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The permission that an RPC requires while authentication is enabled (decision 35). Immutable.
 *
 * @param check throws if the user lacks the permission for a request
 * @param forecast throws if the check or the handler would deny the request by this member's state
 */
record Access(
    Kind kind, BiConsumer<Permissions, Message> check, BiConsumer<Permissions, Message> forecast) {
  private static final ByteString QUEUE_START = ByteString.copyFromUtf8("/");
  private static final ByteString QUEUE_END =
      ByteString.copyFromUtf8("0"); // The character after "/".

  static final Access OPEN = of(Kind.OPEN);
  static final Access OPTIONAL = of(Kind.OPTIONAL);
  static final Access PER_WATCH = of(Kind.PER_WATCH);

  /**
   * Only the token is checked for each request. The permission for a command is checked when it is applied, against the
   * users and roles at that log entry. The permission for a read is checked against those in the view that it uses.
   */
  static final Access DEFERRED = of(Kind.CHANGE);

  static final Access DEFERRED_RANGE =
      DEFERRED.withForecast(RangeRequest.class, Permissions::range);
  static final Access DEFERRED_TXN =
      of(Kind.TXN)
          .withForecast(
              TxnRequest.class, (user, request) -> user.txn(request, lease -> SeekableKeys.NONE));
  static final Access DEFERRED_LIST =
      DEFERRED.withForecast(
          ListKeysRequest.class,
          (user, request) ->
              user.read(KeyRange.prefix(Bytes.wrap(request.getPrefix().toByteArray()))));
  static final Access DEFERRED_HISTORY =
      DEFERRED.withForecast(
          KeyHistoryRequest.class,
          (user, request) -> user.read(request.getKey(), ByteString.EMPTY));
  static final Access USER_READ = of(Kind.READ);
  static final Access ROOT_READ = new Access(Kind.READ, (user, request) -> user.requireRoot());
  static final Access ROOT = new Access(Kind.CHANGE, ROOT_READ.check);
  static final Access RANGE_READ = read(RangeRequest.class, Permissions::range);
  static final Access ALARMS = read(AlarmRequest.class, Access::alarm);
  static final Access LOCK_QUEUE =
      read(LockRequest.class, (user, request) -> writeQueue(user, request.getName()));
  static final Access ELECTION_QUEUE =
      read(CampaignRequest.class, (user, request) -> writeQueue(user, request.getName()));
  static final Access ELECTION_READ =
      read(LeaderRequest.class, (user, request) -> readQueue(user, request.getName()));
  static final Access LOCK_KEY = writeKey(UnlockRequest.class, UnlockRequest::getKey);
  static final Access PROCLAIMED_KEY =
      writeKey(ProclaimRequest.class, request -> request.getLeader().getKey());
  static final Access RESIGNED_KEY =
      writeKey(ResignRequest.class, request -> request.getLeader().getKey());

  /** When the user and the permission are checked. */
  enum Kind {
    /** Nothing is checked: authentication itself and health checks need no token. */
    OPEN,
    /**
     * The user is checked only if the call has a token. Clients ask for the status of authentication to find out whether they
     * need one.
     */
    OPTIONAL,
    /** Each request is checked, but no response: once a call has changed something, its response must be sent. */
    CHANGE,
    /** The permission is checked for the request, and again before each response. The default for calls that return data. */
    READ,
    /** The request is checked, but a transaction without compares and operations needs no token, as in etcd. */
    TXN,
    /** The watch hub checks the permission for each watch, because one stream can contain permitted and rejected watches. */
    PER_WATCH
  }

  Access(Kind kind, BiConsumer<Permissions, Message> check) {
    this(kind, check, check);
  }

  /**
   * Returns a copy that uses the given check to predict a denial, so that the dispatcher passes a read barrier first. For a
   * handler that may check a permission itself, without a read barrier of its own.
   */
  private <Q> Access withForecast(Class<Q> type, BiConsumer<Permissions, Q> ofHandler) {
    return new Access(kind, check, (user, request) -> ofHandler.accept(user, type.cast(request)));
  }

  boolean needsUser(Message request, Credentials credentials) {
    return switch (kind) {
      case OPEN, PER_WATCH -> false;
      case OPTIONAL -> credentials.token() != null;
      case TXN -> credentials.token() != null || !request.equals(TxnRequest.getDefaultInstance());
      case CHANGE, READ -> true;
    };
  }

  private static Access of(Kind kind) {
    return new Access(kind, (user, request) -> {});
  }

  private static <Q> Access read(Class<Q> type, BiConsumer<Permissions, Q> check) {
    return new Access(Kind.READ, (user, request) -> check.accept(user, type.cast(request)));
  }

  private static <Q> Access writeKey(Class<Q> type, Function<Q, ByteString> key) {
    return new Access(
        Kind.CHANGE,
        (user, request) -> user.write(key.apply(type.cast(request)), ByteString.EMPTY));
  }

  /** Requires the root role for changing alarms. Listing them requires no permission. */
  private static void alarm(Permissions user, AlarmRequest request) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      user.requireRoot();
    }
  }

  /** To acquire a lock or win an election, a client needs read and write access to all keys below its name. */
  private static void writeQueue(Permissions user, ByteString name) {
    readQueue(user, name);
    user.write(name.concat(QUEUE_START), name.concat(QUEUE_END));
  }

  private static void readQueue(Permissions user, ByteString name) {
    user.read(name.concat(QUEUE_START), name.concat(QUEUE_END));
  }
}
