package io.balsa.kv.api;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** The errors of the etcd v3 API. Their texts must match etcd's, because clients compare them. */
public enum KvError {
  EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  TOO_MANY_OPS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
  LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  // etcd has neither of the next two limits, and therefore no errors for them.
  PREFIX_QUOTA_EXCEEDED(Code.RESOURCE_EXHAUSTED, "etcdserver: quota of key prefix exceeded"),
  TOO_MANY_LEASES(Code.RESOURCE_EXHAUSTED, "etcdserver: too many leases"),
  TOO_MANY_USERS(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: too many users, roles and permissions: delete some, or increase the heap of all members"),
  KEY_TOO_LONG(
      Code.INVALID_ARGUMENT,
      "etcdserver: key is longer than 1/256 of the smallest member's heap: shorten it, or increase BALSA_HEAP"),
  TOO_MANY_SCANS(
      Code.INVALID_ARGUMENT,
      "etcdserver: too many overlapping ranges in txn request: split it, or increase --max-txn-ops"),
  TOO_MANY_COPIES(
      Code.INVALID_ARGUMENT,
      "etcdserver: the puts with ignore_value in txn request copy more than 16 MiB: split it"),
  STANDBY_HEAP_TOO_SMALL(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: the standby cluster has no memory for the source's leases, users or long keys: increase BALSA_HEAP on all its members, and follow again"),
  TOO_MANY_ALARMS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many alarms: disarm some first"),
  TOO_MANY_LIMITS(
      Code.RESOURCE_EXHAUSTED, "etcdserver: too many rate limits and quotas: remove some first"),
  LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  LOCK_LOST(Code.UNKNOWN, "mutex: session is expired"),
  ELECTION_NO_LEADER(Code.UNKNOWN, "election: no leader"),
  ELECTION_NOT_LEADER(Code.UNKNOWN, "election: not leader"),
  ELECTION_NO_LEADER_KEY(Code.UNKNOWN, "\"leader\" field must be provided"),
  MEMBER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
  PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
  // etcd declares this error as FAILED_PRECONDITION, but sends UNKNOWN.
  NOT_ENOUGH_STARTED_MEMBERS(
      Code.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
  MEMBER_BAD_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
  MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),
  MEMBER_NOT_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
  LEARNER_NOT_READY(
      Code.FAILED_PRECONDITION,
      "etcdserver: can only promote a learner member which is in sync with leader"),
  TOO_MANY_LEARNERS(Code.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
  REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
  TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  ROOT_USER_NOT_EXIST(Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
  ROOT_ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
  USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
  ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
  ROLE_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
  AUTH_FAILED(
      Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  NO_PASSWORD_USER(
      Code.UNKNOWN, "auth: authentication failed, password was given for no password user"),
  PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
  ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  PERMISSION_NOT_GRANTED(
      Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  INVALID_AUTH_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  AUTH_OLD_REVISION(Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
  NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
  NOT_LEADER(Code.FAILED_PRECONDITION, "etcdserver: not leader"),
  LEADER_CHANGED(Code.UNAVAILABLE, "etcdserver: leader changed"),
  SERVER_STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
  TIMEOUT(Code.UNAVAILABLE, "etcdserver: request timed out"),
  /** The timeout of a command that no leader accepted, so that it has no effect. */
  NOT_PROPOSED(Code.DEADLINE_EXCEEDED, "context deadline exceeded"),
  UNHEALTHY_CLUSTER(Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),
  CORRUPT_CLUSTER(Code.DATA_LOSS, "etcdserver: corrupt cluster"),
  /** Only etcd refuses calls with this error. A learner of Balsa forwards them. */
  NOT_SUPPORTED_FOR_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
  BAD_LEADER_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  LEADER_TRANSFER_TIMEOUT(
      Code.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
  WRONG_DOWNGRADE_VERSION_FORMAT(
      Code.INVALID_ARGUMENT, "etcdserver: wrong downgrade target version format"),
  INVALID_DOWNGRADE_VERSION(Code.INVALID_ARGUMENT, "etcdserver: invalid downgrade target version"),
  // The errors of standby clusters, which etcd doesn't have. Clients retry after STANDBY, so they
  // may connect before the promotion.
  STANDBY(
      Code.UNAVAILABLE,
      "balsa: this standby cluster accepts no writes until 'balsactl standby promote' promotes it"),
  NOT_STANDBY(
      Code.FAILED_PRECONDITION,
      "balsa: this isn't a standby cluster: it was promoted, or restored without --standby"),
  OTHER_SOURCE(
      Code.FAILED_PRECONDITION,
      "balsa: these changes don't continue the standby cluster's history: see 'balsactl standby status', and start the follower again"),
  /** A member that is starting or can't serve has refused the call, which had no effect. The reason is appended to the text. */
  NOT_READY(Code.UNAVAILABLE, "balsa: this member isn't ready"),
  /** A member became unable to serve during the call, whose outcome is unknown. The reason is appended to the text. */
  CALL_ABANDONED(Code.UNAVAILABLE, "balsa: this member can't continue the call"),
  UNKNOWN_METHOD(Code.UNKNOWN, "etcdserver: unknown method"),
  REQUEST_CANCELED(Code.CANCELLED, "etcdserver: request canceled");

  /** gRPC's status codes in the order of their numbers, for code that doesn't depend on gRPC. */
  public enum Code {
    OK,
    CANCELLED,
    UNKNOWN,
    INVALID_ARGUMENT,
    DEADLINE_EXCEEDED,
    NOT_FOUND,
    ALREADY_EXISTS,
    PERMISSION_DENIED,
    RESOURCE_EXHAUSTED,
    FAILED_PRECONDITION,
    ABORTED,
    OUT_OF_RANGE,
    UNIMPLEMENTED,
    INTERNAL,
    UNAVAILABLE,
    DATA_LOSS,
    UNAUTHENTICATED;

    public int number() {
      return ordinal();
    }

    /** Returns UNKNOWN for a number without a code. */
    public static Code of(int number) {
      return number >= 0 && number < values().length ? values()[number] : UNKNOWN;
    }

    /** Returns Go's spelling, such as {@code InvalidArgument}, which etcd's clients and alert rules use. */
    public String goName() {
      return switch (this) {
        case OK -> "OK";
        case CANCELLED -> "Canceled";
        default ->
            Arrays.stream(name().split("_"))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
      };
    }
  }

  private final Code code;
  private final String text;

  KvError(Code code, String text) {
    this.code = code;
    this.text = text;
  }

  public Code code() {
    return code;
  }

  /** The exact text that clients receive. */
  public String text() {
    return text;
  }

  /** Returns whether a received text is that of this error, including any reason that follows it. */
  public boolean matches(String received) {
    return this == NOT_READY || this == CALL_ABANDONED
        ? received.startsWith(text)
        : received.equals(text);
  }

  /**
   * Returns whether an error concerns the member, so that another member may serve the same request. Any other error
   * concerns the request. Most clients decide by the code alone, so a new error about a member must be UNAVAILABLE. The
   * exceptions are errors whose code etcd has defined. TOO_MANY_REQUESTS isn't one: its client must slow down, and not
   * spread its load.
   */
  public static boolean concernsMember(Code code, String text) {
    return code == Code.UNAVAILABLE
        || code == Code.DEADLINE_EXCEEDED
        || NOT_LEADER.matches(text)
        || NOT_SUPPORTED_FOR_LEARNER.matches(text);
  }

  public KvException exception() {
    return new KvException(this);
  }
}
