package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthEnableResponse;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleGetResponse;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthRoleListResponse;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserGetResponse;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.AuthUserListResponse;
import io.balsa.kv.proto.AuthUserRevokeRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.admin.LogOutRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Auth service of the etcd v3 API. Changes are proposed to the Raft log, which contains only hashes of passwords.
 * Queries run after a read barrier. Handlers run on event loops and don't block.
 */
final class AuthService {
  private static final int USER_LENGTH_MAX = 1024;

  private final RequestRouter router;
  private final KvStateMachine state;
  private final AcceptedTokens tokens;
  private final Passwords passwords;
  private final FailedLogins failures;
  private final UserLimit limit;

  AuthService(
      RequestRouter router,
      KvStateMachine state,
      AcceptedTokens tokens,
      Passwords passwords,
      FailedLogins failures,
      UserLimit limit) {
    this.failures = failures;
    this.limit = limit;
    this.router = router;
    this.state = state;
    this.tokens = tokens;
    this.passwords = passwords;
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.AUTHENTICATE, authenticate(tokens::issue));
    handlers.unary(Rpc.LOG_IN, authenticate(tokens::issueSimple));
    handlers.unary(Rpc.LOG_OUT, this::logOut);
    handlers.unary(Rpc.AUTH_STATUS, this::authStatus);
    handlers.unary(
        Rpc.AUTH_ENABLE, change(AuthEnableRequest.class, KvCommand.Builder::setAuthEnable));
    handlers.unary(
        Rpc.AUTH_DISABLE, change(AuthDisableRequest.class, KvCommand.Builder::setAuthDisable));
    handlers.unary(Rpc.USER_ADD, this::userAdd);
    handlers.unary(Rpc.USER_CHANGE_PASSWORD, this::userChangePassword);
    handlers.unary(
        Rpc.USER_DELETE, change(AuthUserDeleteRequest.class, KvCommand.Builder::setUserDelete));
    handlers.unary(
        Rpc.USER_GRANT_ROLE,
        change(AuthUserGrantRoleRequest.class, KvCommand.Builder::setUserGrantRole));
    handlers.unary(
        Rpc.USER_REVOKE_ROLE,
        change(AuthUserRevokeRoleRequest.class, KvCommand.Builder::setUserRevokeRole));
    handlers.unary(Rpc.USER_GET, this::userGet);
    handlers.unary(Rpc.USER_LIST, this::userList);
    handlers.unary(Rpc.ROLE_ADD, change(AuthRoleAddRequest.class, KvCommand.Builder::setRoleAdd));
    handlers.unary(
        Rpc.ROLE_DELETE, change(AuthRoleDeleteRequest.class, KvCommand.Builder::setRoleDelete));
    handlers.unary(
        Rpc.ROLE_GRANT_PERMISSION,
        change(AuthRoleGrantPermissionRequest.class, KvCommand.Builder::setRoleGrantPermission));
    handlers.unary(
        Rpc.ROLE_REVOKE_PERMISSION,
        change(AuthRoleRevokePermissionRequest.class, KvCommand.Builder::setRoleRevokePermission));
    handlers.unary(Rpc.ROLE_GET, this::roleGet);
    handlers.unary(Rpc.ROLE_LIST, this::roleList);
  }

  private BiFunction<AuthenticateRequest, Call, CompletableFuture<?>> authenticate(
      Function<Caller, CompletableFuture<String>> issue) {
    return (request, call) ->
        router
            .readBarrier()
            .thenCompose(index -> verifyPassword(request, state.auth(), call))
            .thenCompose(issue)
            .thenApply(token ->
                AuthenticateResponse.newBuilder().setHeader(header()).setToken(token).build());
  }

  /** Answers for an unknown user, or one without a password, as for a wrong password, to hide which users exist. */
  private CompletableFuture<Caller> verifyPassword(
      AuthenticateRequest request, AuthState auth, Call call) {
    if (!auth.enabled()) {
      throw KvError.AUTH_NOT_ENABLED.exception();
    }
    User user = auth.user(request.getName()).orElse(null);
    // Copy what is needed later. A queued password check outlives a cancelled call, so it must not
    // keep the request in memory.
    ByteString name = user == null ? ByteString.EMPTY : user.getName();
    long revision = auth.revision();
    var attempt = FailedLogins.Attempt.of(call.client(), request.getName(), request.getPassword());
    BooleanSupplier beforeCheck =
        () -> {
          failures.admit(attempt);
          return call.isClosed();
        };
    CompletableFuture<Boolean> matches =
        user == null || user.getOptions().getNoPassword() || user.getPassword().isEmpty()
            ? passwords.matchesUnknownUser(call.client(), request.getPassword(), beforeCheck)
            : passwords.matches(
                call.client(), request.getPassword(), user.getPassword(), beforeCheck);
    return matches.thenCompose(matched ->
        matched
            ? CompletableFuture.completedFuture(
                Caller.newBuilder().setUserBytes(name).setAuthRevision(revision).build())
            : refuse(attempt, name.isEmpty() ? null : name));
  }

  private CompletableFuture<Caller> refuse(
      FailedLogins.Attempt attempt, @Nullable ByteString existingUser) {
    CompletableFuture<Caller> refusal =
        CompletableFuture.failedFuture(KvError.AUTH_FAILED.exception());
    return failures.add(attempt, existingUser)
        ? router.pause(FailedLogins.DELAY).thenCompose(passed -> refusal)
        : refusal;
  }

  private CompletableFuture<Done> logOut(LogOutRequest request, Call call) {
    String token = call.credentials().token();
    Caller caller = call.caller();
    if (token == null || caller == null) {
      return CompletableFuture.completedFuture(new Done(header()));
    }
    return router
        .propose(KvCommand.newBuilder().setTokenIssue(tokens.end(token).toCommand(caller)))
        .thenApply(this::done);
  }

  /** Requires no token, because clients call this method to find out whether they must authenticate. */
  private CompletableFuture<AuthStatusResponse> authStatus(AuthStatusRequest request, Call call) {
    return router
        .queryBarrier()
        .thenApply(index ->
            AuthStatusResponse.newBuilder()
                .setHeader(header())
                .setEnabled(state.auth().enabled())
                .setAuthRevision(state.auth().revision())
                .build());
  }

  private CompletableFuture<Done> userAdd(AuthUserAddRequest request, Call call) {
    requireShort(request.getName());
    AuthUserAddRequest.Builder hashed = request.toBuilder().clearPassword().clearHashedPassword();
    if (request.getOptions().getNoPassword()) {
      return propose(call.command().setUserAdd(hashed));
    }
    return passwords
        .hash(call.client(), request.getPassword())
        .thenApply(hash -> call.command().setUserAdd(hashed.setHashedPassword(hash)))
        .thenCompose(this::propose);
  }

  private CompletableFuture<Done> userChangePassword(
      AuthUserChangePasswordRequest request, Call call) {
    requireShort(request.getName());
    AuthUserChangePasswordRequest.Builder hashed =
        request.toBuilder().clearPassword().clearHashedPassword();
    if (request.getPassword().isEmpty()) {
      hashed.setHashedPassword(decodeHash(request.getHashedPassword()));
      return propose(call.command().setUserChangePassword(hashed));
    }
    return passwords
        .hash(call.client(), request.getPassword())
        .thenApply(hash -> call.command().setUserChangePassword(hashed.setHashedPassword(hash)))
        .thenCompose(this::propose);
  }

  /** Rejects an overlong user name, because the name is part of each login, token and command. */
  private static void requireShort(String user) {
    if (user.length() > USER_LENGTH_MAX) {
      throw KvError.REQUEST_TOO_LARGE.exception();
    }
  }

  /**
   * Decodes the bcrypt hash that a client may send in Base64 instead of a new password, as in etcd. No password matches an empty
   * hash.
   */
  private static String decodeHash(String base64) {
    try {
      return new String(Base64.getDecoder().decode(base64), StandardCharsets.US_ASCII);
    } catch (IllegalArgumentException e) {
      throw KvError.NO_PASSWORD_USER.exception();
    }
  }

  private CompletableFuture<AuthUserGetResponse> userGet(AuthUserGetRequest request, Call call) {
    return query(
        call,
        (auth, access) -> {
          access.userGet(request.getName());
          User user = auth.user(request.getName()).orElseThrow(KvError.USER_NOT_FOUND::exception);
          return AuthUserGetResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(user.getRolesList())
              .build();
        });
  }

  private CompletableFuture<AuthUserListResponse> userList(AuthUserListRequest request, Call call) {
    return query(
        call,
        (auth, access) -> {
          access.requireRoot();
          return AuthUserListResponse.newBuilder()
              .setHeader(header())
              .addAllUsers(auth.users().keySet())
              .build();
        });
  }

  private CompletableFuture<AuthRoleGetResponse> roleGet(AuthRoleGetRequest request, Call call) {
    return query(
        call,
        (auth, access) -> {
          access.roleGet(request.getRole());
          Role role = auth.role(request.getRole()).orElseThrow(KvError.ROLE_NOT_FOUND::exception);
          return AuthRoleGetResponse.newBuilder()
              .setHeader(header())
              .addAllPerm(
                  request.getRole().equals(AuthState.ROOT)
                      ? List.of(AuthState.EVERYTHING)
                      : role.getKeyPermissionList())
              .build();
        });
  }

  private CompletableFuture<AuthRoleListResponse> roleList(AuthRoleListRequest request, Call call) {
    return query(
        call,
        (auth, access) -> {
          access.requireRoot();
          return AuthRoleListResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(auth.roles().keySet())
              .build();
        });
  }

  /** Answers a query after a read barrier. The permission check and the response use the same users and roles. */
  private <T extends Message> CompletableFuture<T> query(
      Call call, BiFunction<AuthState, Permissions, T> reader) {
    Caller caller = call.caller();
    return router
        .queryBarrier()
        .thenApply(index -> {
          AuthState auth = state.auth();
          T response = reader.apply(auth, Permissions.of(auth, caller));
          if (!call.memory().tryKeep(response.getSerializedSize())) {
            throw new LimitException(Reason.UNREAD_RESPONSES);
          }
          return response;
        });
  }

  /** Returns a handler that proposes its request as it is. */
  private <Q> BiFunction<Message, Call, CompletableFuture<?>> change(
      Class<Q> type, BiFunction<KvCommand.Builder, Q, KvCommand.Builder> setter) {
    return (request, call) -> propose(setter.apply(call.command(), type.cast(request)));
  }

  private CompletableFuture<Done> propose(KvCommand.Builder command) {
    return limit
        .admit(command.build(), () -> router.propose(command))
        .thenApply(this::done)
        .thenApply(done -> {
          // The change may have been admitted before the alarm, and committed after the standby's
          // last copy.
          if (state.alarms().isHandedOver()) {
            throw new CallException(
                KvError.Code.UNKNOWN,
                "balsa: a standby cluster has taken over meanwhile, and may lack this change: repeat it there");
          }
          return done;
        });
  }

  private Done done(KvResult result) {
    ResponseHeader applied = CommandResults.of(result, CommandDone.class).getHeader();
    return new Done(router.header(applied.getRevision()).build());
  }

  /**
   * The response to any change of users or roles. The API has a type for each change, but the header is the only field of all of
   * them.
   */
  private record Done(ResponseHeader header) implements WireMessage {
    @Override
    public int size() {
      return CodedOutputStream.computeMessageSize(AuthEnableResponse.HEADER_FIELD_NUMBER, header);
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      target.writeMessage(AuthEnableResponse.HEADER_FIELD_NUMBER, header);
    }
  }

  private ResponseHeader header() {
    return router.header(state.events().currentRevision()).build();
  }
}
