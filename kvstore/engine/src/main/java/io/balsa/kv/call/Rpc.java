package io.balsa.kv.call;

import static io.balsa.kv.call.Access.DEFERRED;
import static io.balsa.kv.call.Access.OPEN;
import static io.balsa.kv.call.Access.ROOT;
import static io.balsa.kv.call.Access.ROOT_READ;
import static io.balsa.kv.call.Access.USER_READ;
import static io.balsa.kv.call.Rpc.Trait.BIDI;
import static io.balsa.kv.call.Rpc.Trait.DIAGNOSTIC;
import static io.balsa.kv.call.Rpc.Trait.KV_ALIAS;
import static io.balsa.kv.call.Rpc.Trait.LIMITED;
import static io.balsa.kv.call.Rpc.Trait.LOCAL;
import static io.balsa.kv.call.Rpc.Trait.MAINTENANCE;
import static io.balsa.kv.call.Rpc.Trait.READ;
import static io.balsa.kv.call.Rpc.Trait.RENEWAL;
import static io.balsa.kv.call.Rpc.Trait.STATELESS;
import static io.balsa.kv.call.Rpc.Trait.STREAM;
import static io.balsa.kv.call.Rpc.Trait.WRITE;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The table of all RPCs. A row has the gRPC method, the required permission, the path of the JSON API below {@code /v3/}
 * (empty if there is none), and traits. A method without a row can't be called.
 *
 * <p>To add an RPC, declare it in its {@code .proto} file, add a row, and add its handler to the {@link Handlers}.
 */
@SuppressWarnings("ImmutableEnumChecker") // The permission and the set of traits never change.
public enum Rpc {
  RANGE("etcdserverpb.KV/Range", Access.DEFERRED_RANGE, "kv/range", LIMITED, READ, DIAGNOSTIC),
  RANGE_STREAM("etcdserverpb.KV/RangeStream", Access.RANGE_READ, "", STREAM, LIMITED, READ),
  PUT("etcdserverpb.KV/Put", DEFERRED, "kv/put", LIMITED, WRITE),
  DELETE_RANGE("etcdserverpb.KV/DeleteRange", DEFERRED, "kv/deleterange", LIMITED, WRITE),
  TXN("etcdserverpb.KV/Txn", Access.DEFERRED_TXN, "kv/txn", LIMITED, WRITE),
  COMPACT("etcdserverpb.KV/Compact", DEFERRED, "kv/compaction"),

  WATCH("etcdserverpb.Watch/Watch", Access.PER_WATCH, "watch", BIDI),

  LEASE_GRANT("etcdserverpb.Lease/LeaseGrant", DEFERRED, "lease/grant", LIMITED),
  LEASE_REVOKE("etcdserverpb.Lease/LeaseRevoke", DEFERRED, "lease/revoke", KV_ALIAS),
  LEASE_KEEP_ALIVE("etcdserverpb.Lease/LeaseKeepAlive", DEFERRED, "lease/keepalive", BIDI, RENEWAL),
  LEASE_TIME_TO_LIVE("etcdserverpb.Lease/LeaseTimeToLive", USER_READ, "lease/timetolive", KV_ALIAS),
  LEASE_LEASES("etcdserverpb.Lease/LeaseLeases", USER_READ, "lease/leases", KV_ALIAS),

  MEMBER_ADD("etcdserverpb.Cluster/MemberAdd", ROOT, "cluster/member/add"),
  MEMBER_REMOVE("etcdserverpb.Cluster/MemberRemove", ROOT, "cluster/member/remove"),
  MEMBER_UPDATE("etcdserverpb.Cluster/MemberUpdate", ROOT, "cluster/member/update"),
  MEMBER_LIST("etcdserverpb.Cluster/MemberList", USER_READ, "cluster/member/list"),
  MEMBER_PROMOTE("etcdserverpb.Cluster/MemberPromote", ROOT, "cluster/member/promote"),

  ALARM("etcdserverpb.Maintenance/Alarm", Access.ALARMS, "maintenance/alarm"),
  STATUS(
      "etcdserverpb.Maintenance/Status",
      USER_READ,
      "maintenance/status",
      MAINTENANCE,
      LOCAL,
      DIAGNOSTIC),
  DEFRAGMENT("etcdserverpb.Maintenance/Defragment", ROOT, "maintenance/defragment", MAINTENANCE),
  HASH("etcdserverpb.Maintenance/Hash", ROOT_READ, "maintenance/hash", MAINTENANCE),
  HASH_KV("etcdserverpb.Maintenance/HashKV", ROOT_READ, "maintenance/hashkv", MAINTENANCE),
  SNAPSHOT("etcdserverpb.Maintenance/Snapshot", ROOT_READ, "maintenance/snapshot", STREAM, LOCAL),
  MOVE_LEADER(
      "etcdserverpb.Maintenance/MoveLeader", ROOT, "maintenance/transfer-leadership", MAINTENANCE),
  DOWNGRADE("etcdserverpb.Maintenance/Downgrade", ROOT, "maintenance/downgrade"),

  AUTHENTICATE("etcdserverpb.Auth/Authenticate", OPEN, "auth/authenticate"),
  AUTH_STATUS("etcdserverpb.Auth/AuthStatus", Access.OPTIONAL, "auth/status"),
  AUTH_ENABLE("etcdserverpb.Auth/AuthEnable", DEFERRED, "auth/enable"),
  AUTH_DISABLE("etcdserverpb.Auth/AuthDisable", DEFERRED, "auth/disable"),
  USER_ADD("etcdserverpb.Auth/UserAdd", DEFERRED, "auth/user/add"),
  USER_GET("etcdserverpb.Auth/UserGet", DEFERRED, "auth/user/get"),
  USER_LIST("etcdserverpb.Auth/UserList", DEFERRED, "auth/user/list"),
  USER_DELETE("etcdserverpb.Auth/UserDelete", DEFERRED, "auth/user/delete"),
  USER_CHANGE_PASSWORD("etcdserverpb.Auth/UserChangePassword", DEFERRED, "auth/user/changepw"),
  USER_GRANT_ROLE("etcdserverpb.Auth/UserGrantRole", DEFERRED, "auth/user/grant"),
  USER_REVOKE_ROLE("etcdserverpb.Auth/UserRevokeRole", DEFERRED, "auth/user/revoke"),
  ROLE_ADD("etcdserverpb.Auth/RoleAdd", DEFERRED, "auth/role/add"),
  ROLE_GET("etcdserverpb.Auth/RoleGet", DEFERRED, "auth/role/get"),
  ROLE_LIST("etcdserverpb.Auth/RoleList", DEFERRED, "auth/role/list"),
  ROLE_DELETE("etcdserverpb.Auth/RoleDelete", DEFERRED, "auth/role/delete"),
  ROLE_GRANT_PERMISSION("etcdserverpb.Auth/RoleGrantPermission", DEFERRED, "auth/role/grant"),
  ROLE_REVOKE_PERMISSION("etcdserverpb.Auth/RoleRevokePermission", DEFERRED, "auth/role/revoke"),

  LOCK("v3lockpb.Lock/Lock", Access.LOCK_QUEUE, "lock/lock", LIMITED),
  UNLOCK("v3lockpb.Lock/Unlock", Access.LOCK_KEY, "lock/unlock"),

  CAMPAIGN("v3electionpb.Election/Campaign", Access.ELECTION_QUEUE, "election/campaign", LIMITED),
  PROCLAIM("v3electionpb.Election/Proclaim", Access.PROCLAIMED_KEY, "election/proclaim", LIMITED),
  LEADER("v3electionpb.Election/Leader", Access.ELECTION_READ, "election/leader", LIMITED),
  OBSERVE("v3electionpb.Election/Observe", Access.ELECTION_READ, "election/observe", STREAM),
  RESIGN("v3electionpb.Election/Resign", Access.RESIGNED_KEY, "election/resign"),

  CLUSTER_STATUS("balsa.kv.Admin/ClusterStatus", USER_READ, "balsa/status", MAINTENANCE, LOCAL),
  PUBLIC_STATUS("balsa.kv.Admin/PublicStatus", OPEN, "balsa/public-status", LOCAL, STATELESS),
  ADMIN_MOVE_LEADER("balsa.kv.Admin/MoveLeader", ROOT, "balsa/move-leader"),
  DIAGNOSTICS("balsa.kv.Admin/Diagnostics", ROOT_READ, "", MAINTENANCE, LOCAL),
  LIST_KEYS("balsa.kv.Admin/ListKeys", Access.DEFERRED_LIST, "balsa/keys", LIMITED, LOCAL),
  KEY_HISTORY(
      "balsa.kv.Admin/KeyHistory", Access.DEFERRED_HISTORY, "balsa/history", LIMITED, LOCAL),
  REVISION_AT("balsa.kv.Admin/RevisionAt", USER_READ, "balsa/revision", LIMITED),
  SET_LIMIT("balsa.kv.Admin/SetLimit", ROOT, "balsa/set-limit"),
  LIST_LIMITS("balsa.kv.Admin/ListLimits", ROOT_READ, "balsa/limits"),
  LOG_LEVEL("balsa.kv.Admin/LogLevel", ROOT, "balsa/log-level", MAINTENANCE, LOCAL),
  CLAIM_BACKUP("balsa.kv.Admin/ClaimBackup", ROOT, "balsa/claim-backup"),
  FINALIZE_UPGRADE("balsa.kv.Admin/FinalizeUpgrade", ROOT, "balsa/finalize-upgrade"),
  LOG_IN("balsa.kv.Admin/LogIn", OPEN, "balsa/login"),
  LOG_OUT("balsa.kv.Admin/LogOut", DEFERRED, "balsa/logout"),

  FOLLOW("balsa.kv.Standby/Follow", ROOT, ""),

  HEALTH_CHECK("grpc.health.v1.Health/Check", OPEN, "", LOCAL, STATELESS),
  HEALTH_WATCH("grpc.health.v1.Health/Watch", OPEN, "", STREAM, LOCAL, STATELESS),

  REFLECTION(
      "grpc.reflection.v1.ServerReflection/ServerReflectionInfo", OPEN, "", BIDI, LOCAL, STATELESS),

  OLD_REFLECTION(
      "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
      OPEN,
      "",
      BIDI,
      LOCAL,
      STATELESS);

  /** A difference from the default: a unary call without a rate limit, which only a member that is fit serves. */
  public enum Trait {
    /** Has a stream of responses. */
    STREAM,
    /** Has streams of requests and responses. */
    BIDI,
    /**
     * Counts towards the client's rate limit. A client over its limit must still be able to renew and release its leases
     * and locks, and an operator must be able to maintain the cluster. Watches are limited by their memory.
     */
    LIMITED,
    /** Is timed as a read in the member's status. */
    READ,
    /** Is timed as a write in the member's status. */
    WRITE,
    /**
     * The RPC needs no leader. Before denying it for lack of permission, the member therefore waits only briefly for a read
     * barrier.
     */
    LOCAL,
    /** Examines or repairs this member, and is therefore also served while the member is unfit. */
    MAINTENANCE,
    /** Reads no keys or permissions, and is therefore served before the member is ready. */
    STATELESS,
    /** Is a read that operators use for a diagnosis, so its error always says why the member isn't ready. */
    DIAGNOSTIC,
    /** Renews leases, so its client must learn early that the member has lost its leader. */
    RENEWAL,
    /** Has a second JSON path, below {@code /v3/kv/}. */
    KV_ALIAS
  }

  private final String fullName;
  private final Access access;
  private final String path;
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

  Rpc(String fullName, Access access, String path, Trait... traits) {
    this.fullName = fullName;
    this.access = access;
    this.path = path;
    this.traits.addAll(List.of(traits));
  }

  /** Returns gRPC's name, such as {@code etcdserverpb.KV/Range}. */
  public String fullName() {
    return fullName;
  }

  public String service() {
    return fullName.substring(0, fullName.indexOf('/'));
  }

  public String method() {
    return fullName.substring(fullName.indexOf('/') + 1);
  }

  public List<String> jsonPaths() {
    if (path.isEmpty()) {
      return List.of();
    }
    return has(KV_ALIAS) ? List.of("/v3/" + path, "/v3/kv/" + path) : List.of("/v3/" + path);
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  public boolean isUnary() {
    return !has(STREAM) && !has(BIDI);
  }

  /** Whether a call can stay open for any time after its request. */
  boolean isLong() {
    return !isUnary() || this == LOCK || this == CAMPAIGN;
  }

  /** Whether a blocked client is refused. It can still log in and administer the cluster, so no limit locks an operator out. */
  boolean isBlockable() {
    return switch (this) {
      case WATCH,
          LEASE_REVOKE,
          LEASE_KEEP_ALIVE,
          LEASE_TIME_TO_LIVE,
          LEASE_LEASES,
          UNLOCK,
          OBSERVE,
          RESIGN ->
          true;
      default -> has(LIMITED);
    };
  }

  Access access() {
    return access;
  }
}
