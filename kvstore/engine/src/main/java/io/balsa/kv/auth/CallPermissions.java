package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.state.auth.Permissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/** The permissions that calls require while authentication is enabled. Calls without a rule are rejected. Immutable. */
final class CallPermissions {
  /*
   * Where the permission is checked:
   *
   *   OPEN        nowhere: authentication itself and health checks need no token
   *   OPTIONAL    for the request, if the call has a token: an invalid token is rejected. Clients ask for the status
   *               of authentication to find out whether they need a token
   *   checked(…)  for each request. For calls that change something: once they have, their response must be sent
   *   read(…)     for the request, and again before each response. The default for calls that return data
   *   DEFERRED    later: only the token is checked for each request. The permission for a command is checked when the
   *               command is applied, against the users and roles at that log entry. The permission for a read is
   *               checked against the users and roles in the view that the read uses
   *   TXN         like DEFERRED, but a transaction without compares and operations needs no token, as in etcd
   *   PER_WATCH   by the watch hub, for each watch: one stream can contain permitted and rejected watches
   */

  private static final Map<String, Rule> RULES = new HashMap<>();
  private static final ByteString QUEUE_START = ByteString.copyFromUtf8("/");
  private static final ByteString QUEUE_END =
      ByteString.copyFromUtf8("0"); // The character after "/".

  enum Kind {
    OPEN,
    OPTIONAL,
    AUTHENTICATED,
    READ,
    TXN,
    PER_WATCH
  }

  /** @param check throws if the caller lacks the permission for the request */
  record Rule(Kind kind, BiConsumer<Permissions, Object> check) {
    boolean needsUser(Object request, AuthInterceptor.Identity identity) {
      return switch (kind) {
        case OPTIONAL -> identity.hasToken();
        case TXN -> identity.hasToken() || !request.equals(TxnRequest.getDefaultInstance());
        default -> true;
      };
    }
  }

  /** The rule for calls that aren't listed. */
  static final Rule DENIED =
      checked(
          Object.class,
          (access, request) -> {
            throw KvError.PERMISSION_DENIED.exception();
          });

  private static final Rule OPEN = new Rule(Kind.OPEN, (access, request) -> {});
  private static final Rule DEFERRED = checked(Object.class, (access, request) -> {});
  private static final Rule USER_READ = read(Object.class, (access, request) -> {});
  private static final Rule ROOT_READ =
      read(Object.class, (access, request) -> access.requireRoot());
  private static final Rule ROOT = checked(Object.class, (access, request) -> access.requireRoot());
  private static final Rule OPTIONAL = new Rule(Kind.OPTIONAL, (access, request) -> {});
  private static final Rule TXN = new Rule(Kind.TXN, (access, request) -> {});
  private static final Rule PER_WATCH = new Rule(Kind.PER_WATCH, (access, request) -> {});

  static {
    rule("etcdserverpb.KV", DEFERRED, "Range", "Put", "DeleteRange", "Compact");
    rule("etcdserverpb.KV", TXN, "Txn");
    rule("etcdserverpb.KV", read(RangeRequest.class, Permissions::range), "RangeStream");
    rule("etcdserverpb.Watch", PER_WATCH, "Watch");
    rule("etcdserverpb.Lease", DEFERRED, "LeaseGrant", "LeaseRevoke", "LeaseKeepAlive");
    rule("etcdserverpb.Lease", USER_READ, "LeaseTimeToLive", "LeaseLeases");

    rule("etcdserverpb.Cluster", USER_READ, "MemberList");
    rule(
        "etcdserverpb.Cluster", ROOT, "MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote");
    rule("etcdserverpb.Maintenance", USER_READ, "Status");
    rule("etcdserverpb.Maintenance", read(AlarmRequest.class, CallPermissions::alarm), "Alarm");
    rule("etcdserverpb.Maintenance", ROOT, "Defragment", "MoveLeader", "Downgrade");
    rule("etcdserverpb.Maintenance", ROOT_READ, "Hash", "HashKV", "Snapshot");
    rule("balsa.kv.Standby", ROOT, "Follow");
    rule("etcdserverpb.Auth", OPEN, "Authenticate");
    rule("etcdserverpb.Auth", OPTIONAL, "AuthStatus");
    rule(
        "etcdserverpb.Auth",
        DEFERRED,
        "AuthEnable",
        "AuthDisable",
        "UserAdd",
        "UserGet",
        "UserList",
        "UserDelete",
        "UserChangePassword",
        "UserGrantRole",
        "UserRevokeRole",
        "RoleAdd",
        "RoleGet",
        "RoleList",
        "RoleDelete",
        "RoleGrantPermission",
        "RoleRevokePermission");
    rule("balsa.kv.Admin", USER_READ, "ClusterStatus");
    rule("balsa.kv.Admin", ROOT, "MoveLeader");
    rule("balsa.kv.Admin", DEFERRED, "ListKeys", "KeyHistory");
    lockAndElection();
    rule("grpc.health.v1.Health", OPEN, "Check", "Watch", "List");
    rule("grpc.reflection.v1.ServerReflection", OPEN, "ServerReflectionInfo");
    rule("grpc.reflection.v1alpha.ServerReflection", OPEN, "ServerReflectionInfo");
  }

  private CallPermissions() {}

  /** To acquire a lock or win an election, a client needs read and write access to all keys below its name. */
  private static void lockAndElection() {
    rule(
        "v3lockpb.Lock",
        read(LockRequest.class, (access, request) -> writeQueue(access, request.getName())),
        "Lock");
    rule(
        "v3lockpb.Lock",
        checked(UnlockRequest.class, (access, request) -> writeKey(access, request.getKey())),
        "Unlock");
    rule(
        "v3electionpb.Election",
        read(CampaignRequest.class, (access, request) -> writeQueue(access, request.getName())),
        "Campaign");
    rule(
        "v3electionpb.Election",
        checked(
            ProclaimRequest.class,
            (access, request) -> writeKey(access, request.getLeader().getKey())),
        "Proclaim");
    rule(
        "v3electionpb.Election",
        checked(
            ResignRequest.class,
            (access, request) -> writeKey(access, request.getLeader().getKey())),
        "Resign");
    rule(
        "v3electionpb.Election",
        read(LeaderRequest.class, (access, request) -> readQueue(access, request.getName())),
        "Leader",
        "Observe");
  }

  private static void rule(String service, Rule rule, String... methods) {
    for (String method : List.of(methods)) {
      RULES.put(service + "/" + method, rule);
    }
  }

  private static <T> Rule checked(Class<T> type, BiConsumer<Permissions, T> check) {
    return new Rule(
        Kind.AUTHENTICATED, (access, request) -> check.accept(access, type.cast(request)));
  }

  private static <T> Rule read(Class<T> type, BiConsumer<Permissions, T> check) {
    return new Rule(Kind.READ, checked(type, check).check());
  }

  /** Returns the rule for a full gRPC method name: service/method. */
  static Optional<Rule> of(String method) {
    return Optional.ofNullable(RULES.get(method));
  }

  /** Listing alarms requires no permission. */
  private static void alarm(Permissions access, AlarmRequest request) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      access.requireRoot();
    }
  }

  private static void writeQueue(Permissions access, ByteString name) {
    readQueue(access, name);
    access.write(name.concat(QUEUE_START), name.concat(QUEUE_END));
  }

  private static void readQueue(Permissions access, ByteString name) {
    access.read(name.concat(QUEUE_START), name.concat(QUEUE_END));
  }

  private static void writeKey(Permissions access, ByteString key) {
    access.write(key, ByteString.EMPTY);
  }
}
