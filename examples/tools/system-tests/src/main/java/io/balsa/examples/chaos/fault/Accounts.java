package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.client.Token;
import io.balsa.examples.chaos.probe.Intruder;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc.AuthBlockingStub;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Changes users and authentication, and tells the intruders (clients that are locked out at times) when they may read. Called by
 * the nemesis thread.
 */
public final class Accounts {
  private static final String ROOT = "root";
  private static final String PASSWORD = "chaos";

  /** The deadline of calls to the Auth service. It is long, so that an abandoned attempt doesn't take effect after a later change. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** How long an intruder keeps its permission, so that it can open watches and calls before it is locked out. */
  private static final Duration ADMITTED = Duration.ofSeconds(3);

  private final Token root = new Token();
  private final Intruder anonymous;
  private final Intruder deleted;
  private int users;
  private int changes;

  public Accounts(Findings findings) {
    this.anonymous = new Intruder("an anonymous client", findings);
    this.deleted = new Intruder("a deleted user", findings);
  }

  /** Returns the token of all clients except the intruders. */
  public Token root() {
    return root;
  }

  public List<Intruder> intruders() {
    return List.of(anonymous, deleted);
  }

  /** Enables authentication in a new cluster. Then adds and deletes a user, so that a client is locked out from the beginning. */
  public void setUp(FaultContext world) {
    addAdministrator(world, ROOT);
    enable(world);
    deleted.admit();
    deleteUser(world, addUser(world));
  }

  /**
   * Alternately adds and deletes a user, or disables and enables authentication, so that a short run has both changes. Returns a
   * description of the change.
   */
  String nextChange(FaultContext world) {
    return changes++ % 2 == 0 ? addAndDeleteUser(world) : disableAndEnable(world);
  }

  /** Adds a user, lets it read for a while, and deletes it. */
  private String addAndDeleteUser(FaultContext world) {
    deleted.admit();
    String user = addUser(world);
    world.pause(ADMITTED);
    deleteUser(world, user);
    return "deleted " + user;
  }

  /** Disables authentication for a while. */
  private String disableAndEnable(FaultContext world) {
    intruders().forEach(Intruder::admit);
    change(
        world,
        "disable authentication",
        auth -> auth.authDisable(AuthDisableRequest.getDefaultInstance()));
    world.pause(ADMITTED);
    enable(world);
    return "disabled and enabled authentication";
  }

  private void enable(FaultContext world) {
    root.set(world.retries().call("enable authentication", Accounts::enableAndLogIn));
    long revision = revision(world);
    intruders().forEach(intruder -> intruder.lockOut(revision));
  }

  private static String enableAndLogIn(MemberCalls member) {
    try {
      return logIn(member, ROOT); // Succeeds if an earlier attempt has taken effect.
    } catch (StatusRuntimeException e) {
      var _ = member.auth(TIMEOUT).authEnable(AuthEnableRequest.getDefaultInstance());
      return logIn(member, ROOT);
    }
  }

  private String addUser(FaultContext world) {
    String user = "user" + ++users;
    addAdministrator(world, user);
    deleted.token().set(world.retries().call("log in as " + user, member -> logIn(member, user)));
    return user;
  }

  private void deleteUser(FaultContext world, String user) {
    var request = AuthUserDeleteRequest.newBuilder().setName(user).build();
    change(world, "delete " + user, auth -> auth.userDelete(request));
    deleted.lockOut(revision(world));
  }

  private static void addAdministrator(FaultContext world, String user) {
    var add = AuthUserAddRequest.newBuilder().setName(user).setPassword(PASSWORD).build();
    change(world, "add " + user, auth -> auth.userAdd(add));
    var grant = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(ROOT).build();
    change(world, "grant a role to " + user, auth -> auth.userGrantRole(grant));
  }

  private static String logIn(MemberCalls member, String user) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD).build();
    return member.auth(TIMEOUT).authenticate(request).getToken();
  }

  private static long revision(FaultContext world) {
    return world
        .retries()
        .call("read", member -> member.kv().range(KeySpan.of("k").range().build()))
        .getHeader()
        .getRevision();
  }

  private static void change(FaultContext world, String what, Function<AuthBlockingStub, ?> call) {
    var _ =
        world
            .retries()
            .call(
                what,
                member -> {
                  try {
                    return call.apply(member.auth(TIMEOUT));
                  } catch (StatusRuntimeException e) {
                    if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) {
                      throw e;
                    }
                    return e; // An earlier attempt has taken effect.
                  }
                });
  }
}
