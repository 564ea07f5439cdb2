package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.client.Token;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.function.Consumer;

/** Loads that fill the tables of leases, users, roles and tokens, and empty them again. */
final class TableLoads {
  private static final int LEASES_MAX = 10_000;
  private static final int TTL_SECONDS_MAX = 20;
  private static final int ROLES_MAX = 2_000;
  private static final int PERMISSIONS_MAX = 2_000;
  private static final int LOGINS_MAX = 1_500;
  private static final int USER_NAME_BYTES_MAX = 24 << 10;
  private static final int CONCURRENT_LOGINS = 16;
  private static final int CONCURRENT_CALLS = 64;
  private static final int CONCURRENT_BYTES = 256 << 10;

  private TableLoads() {}

  /** Grants leases, and requires that they expire, because no client renews them. */
  static String leases(Load.Context context) {
    Testbed testbed = context.testbed();
    int leases = context.draw().size("leases", LEASES_MAX);
    var grant = LeaseGrantRequest.newBuilder().setTTL(context.draw().size("ttl", TTL_SECONDS_MAX));
    long firstId =
        LEASES_MAX * testbed.retry("write", member -> Testbed.touch(member, context.prefix()));
    try (Flood flood = context.flood(1)) {
      flood.callEach(
          LeaseGrpc.getLeaseGrantMethod(),
          leases,
          CONCURRENT_CALLS,
          i -> grant.setID(firstId + i).build());
      testbed.retry(
          "see the leases expire",
          member -> {
            long left =
                member
                    .lease()
                    .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                    .getLeasesList()
                    .stream()
                    .filter(lease -> lease.getID() >= firstId && lease.getID() < firstId + leases)
                    .count();
            if (left > 0) {
              throw Status.UNAVAILABLE
                  .withDescription(left + " leases remain")
                  .asRuntimeException();
            }
            return left;
          });
      return flood.toString();
    }
  }

  static void revoke(Testbed testbed, long lease) {
    var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
    remove(
        testbed, "revoke a lease", member -> testbed.patient(member.lease()).leaseRevoke(request));
  }

  /** Gives a user roles with permissions, and makes calls as this user. */
  static String roles(Load.Context context) {
    Draw draw = context.draw();
    int count = draw.size("roles", ROLES_MAX);
    int permissions = draw.size("permissions-per-role", PERMISSIONS_MAX / count);
    int nameBytes =
        draw.size("name-bytes", Load.EXCESSIVE_BYTES, Load.TOTAL_BYTES / 4, count * permissions);
    int keyBytes =
        draw.size("key-bytes", Load.EXCESSIVE_BYTES, Load.TOTAL_BYTES, count * permissions);
    NumberedKeys names = new NumberedKeys(context.prefix(), count, nameBytes, 0);
    NumberedKeys keys = new NumberedKeys(context.prefix(), count * permissions, keyBytes, 0);
    int window = Math.min(CONCURRENT_CALLS, CONCURRENT_BYTES / (nameBytes + keyBytes));
    String user = context.prefix();
    try (Flood flood = context.flood(1)) {
      flood.call(
          AuthGrpc.getUserAddMethod(),
          AuthUserAddRequest.newBuilder().setName(user).setPassword(user).build());
      flood.callEach(
          AuthGrpc.getRoleAddMethod(),
          count,
          window,
          i -> AuthRoleAddRequest.newBuilder().setNameBytes(names.key(i)).build());
      flood.callEach(
          AuthGrpc.getRoleGrantPermissionMethod(),
          keys.count(),
          window,
          i ->
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setNameBytes(names.key(i % count))
                  .setPerm(
                      Permission.newBuilder()
                          .setPermType(Permission.Type.READWRITE)
                          .setKey(keys.key(i)))
                  .build());
      flood.callEach(
          AuthGrpc.getUserGrantRoleMethod(),
          count,
          window,
          i ->
              AuthUserGrantRoleRequest.newBuilder()
                  .setUser(user)
                  .setRoleBytes(names.key(i))
                  .build());
      flood.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
      flood.call(
          AuthGrpc.getRoleGetMethod(),
          AuthRoleGetRequest.newBuilder().setRoleBytes(names.key(0)).build());
      Status put = Testbed.attempt(() -> putAs(context, user, keys.key(0)));
      flood.drainTo(0);
      String summary = flood + "; the user's put: " + put.getCode();
      flood.callEach(
          AuthGrpc.getRoleDeleteMethod(),
          count,
          window,
          i -> AuthRoleDeleteRequest.newBuilder().setRoleBytes(names.key(i)).build());
      removeUsersAndRoles(context.testbed());
      return summary;
    }
  }

  /** Adds users, who log in again and again. Every member remembers each token. */
  static String tokens(Load.Context context) {
    Draw draw = context.draw();
    int logins = draw.size("logins", LOGINS_MAX);
    int users = draw.size("users", logins);
    int nameBytes = draw.size("name-bytes", USER_NAME_BYTES_MAX);
    NumberedKeys names = new NumberedKeys(context.prefix(), users, nameBytes, 0);
    int window = Math.min(CONCURRENT_LOGINS, CONCURRENT_BYTES / nameBytes);
    try (Flood flood = context.flood(1)) {
      flood.callEach(
          AuthGrpc.getUserAddMethod(),
          users,
          window,
          i -> AuthUserAddRequest.newBuilder().setNameBytes(names.key(i)).setPassword("p").build());
      flood.callEach(
          AuthGrpc.getAuthenticateMethod(),
          logins,
          window,
          i ->
              AuthenticateRequest.newBuilder()
                  .setNameBytes(names.key(i % users))
                  .setPassword("p")
                  .build());
      removeUsersAndRoles(context.testbed());
      return flood.toString();
    }
  }

  private static void putAs(Load.Context context, String user, ByteString key) {
    Token token = new Token();
    token.set(Testbed.logIn(context.target(), user));
    var kv = KVGrpc.newBlockingStub(context.target().anonymousChannel()).withInterceptors(token);
    context.testbed().patient(kv).put(PutRequest.newBuilder().setKey(key).build());
  }

  private static void removeUsersAndRoles(Testbed testbed) {
    Duration timeout = testbed.patience();
    var users =
        testbed.retry(
            "list the users",
            member -> member.auth(timeout).userList(AuthUserListRequest.getDefaultInstance()));
    for (String user :
        users.getUsersList().stream().filter(name -> name.startsWith(Load.PREFIX)).toList()) {
      remove(
          testbed,
          "delete a user",
          member ->
              member
                  .auth(timeout)
                  .userDelete(AuthUserDeleteRequest.newBuilder().setName(user).build()));
    }
    var roles =
        testbed.retry(
            "list the roles",
            member -> member.auth(timeout).roleList(AuthRoleListRequest.getDefaultInstance()));
    for (String role : roles.getRolesList()) {
      remove(
          testbed,
          "delete a role",
          member ->
              member
                  .auth(timeout)
                  .roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role).build()));
    }
  }

  private static void remove(Testbed testbed, String what, Consumer<MemberCalls> call) {
    testbed.ensure(what, "not found", call);
  }
}
