package io.balsa.kv.simulator.auth;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthUserRevokeRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.UserAddOptions;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.auth.AuthState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A simulated client with root's certificate. Creates users and roles, damages them at random, and switches authentication on and
 * off.
 */
final class Administrator {
  /** The maximum number of passwords in a run. Hashing one takes milliseconds of real time, even at the lowest bcrypt cost. */
  private static final int PASSWORDS_MAX = 5;

  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final String ROOT = AuthState.ROOT;

  private static final List<Rpc> RESTRICTIONS =
      List.of(Rpc.AUTH_ENABLE, Rpc.USER_DELETE, Rpc.USER_REVOKE_ROLE, Rpc.ROLE_DELETE);

  private final StoreRun run;
  private final Supplier<AuthState> state;
  private final Runnable beforeRestriction;
  private final SplittableRandom random;
  private final SimClient client;
  private final Map<String, List<AuthenticateRequest>> logins = new TreeMap<>();
  private boolean isCalling;
  private int passwords;
  private long grants;
  private long lease = Long.MAX_VALUE;

  record Change(Rpc rpc, Message.Builder request) {}

  /** @param beforeRestriction called before the requests that take most rights away */
  Administrator(StoreRun run, Supplier<AuthState> state, Runnable beforeRestriction) {
    this.run = run;
    this.state = state;
    this.beforeRestriction = beforeRestriction;
    this.random = run.random();
    this.client = run.cluster().clients().create("administrator");
  }

  /** Makes changes until the run stops. */
  void act() {
    if (run.isStopping()) {
      return;
    }
    Optional<Change> missing = missing().filter(step -> random.nextInt(8) > 0);
    Change change = missing.orElseGet(this::randomChange);
    isCalling = true;
    if (RESTRICTIONS.contains(change.rpc)) {
      beforeRestriction.run();
    }
    client.call(
        change.rpc,
        change.request.build(),
        TIMEOUT,
        reply -> {
          isCalling = false;
          if (reply.isOk() && random.nextInt(change.rpc == Rpc.AUTH_ENABLE ? 2 : 30) == 0) {
            run.onAdminChange();
          }
          if (reply.isOk() && change.rpc == Rpc.LEASE_GRANT) {
            attachKey(grants);
          }
          run.after(
              missing.isPresent() && reply.isOk()
                  ? MILLI
                  : random.nextLong(run.phase() == Phase.FAULTS ? 300 * MILLI : SECOND),
              this::act);
        });
  }

  boolean isCalling() {
    return isCalling;
  }

  /** Returns the next step towards enabled authentication with users that have some rights. */
  Optional<Change> missing() {
    AuthState now = state.get();
    for (String role : Attempts.ROLES) {
      if (now.role(role).isEmpty()) {
        return Optional.of(addRole(role));
      } else if (now.role(role).get().getKeyPermissionCount() < 2) {
        return Optional.of(grantPermission(role));
      }
    }
    for (String user : Stream.concat(Attempts.USERS.stream(), Stream.of(ROOT)).toList()) {
      if (now.user(user).isEmpty()) {
        return Optional.of(addUser(user));
      } else if (user.equals(ROOT) && !now.user(user).get().getRolesList().contains(ROOT)) {
        return Optional.of(grantRole(ROOT, ROOT));
      } else if (now.user(user).get().getRolesCount() == 0) {
        return Optional.of(grantRole(user, pick(Attempts.ROLES)));
      }
    }
    return now.enabled()
        ? Optional.empty()
        : Optional.of(new Change(Rpc.AUTH_ENABLE, AuthEnableRequest.newBuilder()));
  }

  private Change randomChange() {
    String user = random.nextInt(8) == 0 ? ROOT : pick(Attempts.USERS);
    String role = random.nextInt(5) == 0 ? ROOT : pick(Attempts.ROLES);
    KeySpan span = pick(Attempts.SPANS);
    return switch (random.nextInt(13)) {
      case 0, 1 -> new Change(Rpc.AUTH_DISABLE, AuthDisableRequest.newBuilder());
      case 2 -> new Change(Rpc.USER_DELETE, AuthUserDeleteRequest.newBuilder().setName(user));
      case 3 ->
          passwords < PASSWORDS_MAX
              ? new Change(
                  Rpc.USER_CHANGE_PASSWORD,
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName(user)
                      .setPassword(newPassword(user)))
              : addRole(role);
      case 4, 5 -> grantRole(user, role);
      case 6, 7 ->
          new Change(
              Rpc.USER_REVOKE_ROLE,
              AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role));
      case 8 -> new Change(Rpc.ROLE_DELETE, AuthRoleDeleteRequest.newBuilder().setRole(role));
      case 9 ->
          new Change(
              Rpc.ROLE_REVOKE_PERMISSION,
              AuthRoleRevokePermissionRequest.newBuilder()
                  .setRole(role)
                  .setKey(span.key())
                  .setRangeEnd(span.end()));
      case 10 ->
          new Change(Rpc.LEASE_GRANT, LeaseGrantRequest.newBuilder().setID(++grants).setTTL(1_000));
      default -> grantPermission(role);
    };
  }

  private Change addUser(String user) {
    boolean hasPassword = !user.equals(ROOT) && passwords < PASSWORDS_MAX;
    return new Change(
        Rpc.USER_ADD,
        hasPassword
            ? AuthUserAddRequest.newBuilder().setName(user).setPassword(newPassword(user))
            : withoutPassword(user));
  }

  static AuthUserAddRequest.Builder withoutPassword(String user) {
    return AuthUserAddRequest.newBuilder()
        .setName(user)
        .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
  }

  private String newPassword(String user) {
    String password = "password " + ++passwords;
    logins
        .computeIfAbsent(user, first -> new ArrayList<>())
        .add(0, AuthenticateRequest.newBuilder().setName(user).setPassword(password).build());
    return password;
  }

  private static Change addRole(String role) {
    return new Change(Rpc.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName(role));
  }

  static Change grantRole(String user, String role) {
    return new Change(
        Rpc.USER_GRANT_ROLE, AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
  }

  private Change grantPermission(String role) {
    KeySpan span = pick(Attempts.SPANS);
    Permission.Builder permission =
        Permission.newBuilder()
            .setKey(span.key())
            .setRangeEnd(random.nextInt(5) == 0 ? KeySpan.ZERO : span.end())
            .setPermTypeValue(random.nextInt(3));
    return new Change(
        Rpc.ROLE_GRANT_PERMISSION,
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission));
  }

  private void attachKey(long id) {
    PutRequest put =
        PutRequest.newBuilder().setKey(Attempts.leasedKey(id).key()).setLease(id).build();
    client.call(Rpc.PUT, put, TIMEOUT, reply -> lease = reply.isOk() ? id : lease);
  }

  /** Returns the id of a lease that either has exactly its {@link Attempts#leasedKey} attached, or doesn't exist. */
  long lease() {
    return lease;
  }

  /** Returns a user's latest password, or sometimes an earlier one. */
  AuthenticateRequest login(String user) {
    List<AuthenticateRequest> all =
        logins.getOrDefault(user, List.of(AuthenticateRequest.newBuilder().setName(user).build()));
    return random.nextInt(3) == 0 ? pick(all) : all.get(0);
  }

  private <T> T pick(List<T> choices) {
    return Attempts.pick(random, choices);
  }
}
