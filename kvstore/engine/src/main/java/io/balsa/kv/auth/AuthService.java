package io.balsa.kv.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthDisableResponse;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthEnableResponse;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleAddResponse;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleDeleteResponse;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleGetResponse;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionResponse;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthRoleListResponse;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.AuthRoleRevokePermissionResponse;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserAddResponse;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserChangePasswordResponse;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserDeleteResponse;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserGetResponse;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthUserGrantRoleResponse;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.AuthUserListResponse;
import io.balsa.kv.proto.AuthUserRevokeRoleRequest;
import io.balsa.kv.proto.AuthUserRevokeRoleResponse;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The Auth service of the etcd v3 API. Changes are proposed to the Raft log, which contains only hashes of passwords.
 * Queries run after a read barrier. Handlers run on gRPC's event loops and don't block.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
  private final RequestRouter router;
  private final KvStateMachine state;
  private final Tokens tokens;
  private final Passwords passwords;

  public AuthService(
      RequestRouter router, KvStateMachine state, Tokens tokens, Passwords passwords) {
    this.router = router;
    this.state = state;
    this.tokens = tokens;
    this.passwords = passwords;
  }

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
    Context call = Context.current();
    UnaryReply.send(
        observer,
        router
            .readBarrier()
            .thenCompose(index -> verifyPassword(request, state.auth(), call))
            .thenCompose(tokens::issue)
            .thenApply(
                token ->
                    AuthenticateResponse.newBuilder().setHeader(header()).setToken(token).build()));
  }

  /** Takes as long for an unknown user as for a wrong password, to hide which users exist. */
  private CompletableFuture<Caller> verifyPassword(
      AuthenticateRequest request, AuthState auth, Context call) {
    if (!auth.enabled()) {
      throw KvError.AUTH_NOT_ENABLED.exception();
    }
    User user = auth.user(request.getName()).orElse(null);
    if (user != null && user.getOptions().getNoPassword()) {
      throw KvError.NO_PASSWORD_USER.exception();
    }
    CompletableFuture<Boolean> matches =
        user == null
            ? passwords.matchesUnknownUser(request.getPassword(), call::isCancelled)
            : passwords.matches(request.getPassword(), user.getPassword(), call::isCancelled);
    return matches.thenApply(
        matched -> {
          if (!matched) {
            throw KvError.AUTH_FAILED.exception();
          }
          return Caller.newBuilder()
              .setUser(request.getName())
              .setAuthRevision(auth.revision())
              .build();
        });
  }

  /** Requires no token, because clients call this method to find out whether they must authenticate. */
  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
    UnaryReply.send(
        observer,
        router
            .commandBarrier()
            .thenApply(
                index ->
                    AuthStatusResponse.newBuilder()
                        .setHeader(header())
                        .setEnabled(state.auth().enabled())
                        .setAuthRevision(state.auth().revision())
                        .build()));
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setAuthEnable(request),
        header -> AuthEnableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void authDisable(
      AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setAuthDisable(request),
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
    AuthUserAddRequest.Builder hashedRequest =
        request.toBuilder().clearPassword().clearHashedPassword();
    CompletableFuture<KvCommand.Builder> pendingCommand =
        request.getOptions().getNoPassword()
            ? CompletableFuture.completedFuture(KvCommand.newBuilder().setUserAdd(hashedRequest))
            : passwords
                .hash(request.getPassword())
                .thenApply(
                    hash ->
                        KvCommand.newBuilder().setUserAdd(hashedRequest.setHashedPassword(hash)));
    proposeWhenReady(
        observer,
        pendingCommand,
        header -> AuthUserAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> observer) {
    AuthUserChangePasswordRequest.Builder hashedRequest = request.toBuilder().clearPassword();
    proposeWhenReady(
        observer,
        passwords
            .hash(request.getPassword())
            .thenApply(
                hash ->
                    KvCommand.newBuilder()
                        .setUserChangePassword(hashedRequest.setHashedPassword(hash))),
        header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setUserDelete(request),
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setUserGrantRole(request),
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setUserRevokeRole(request),
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
    query(
        observer,
        (auth, access) -> {
          access.userGet(request.getName());
          User user = auth.user(request.getName()).orElseThrow(KvError.USER_NOT_FOUND::exception);
          return AuthUserGetResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(user.getRolesList())
              .build();
        });
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> observer) {
    query(
        observer,
        (auth, access) -> {
          access.requireRoot();
          return AuthUserListResponse.newBuilder()
              .setHeader(header())
              .addAllUsers(auth.users().keySet())
              .build();
        });
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setRoleAdd(request),
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setRoleDelete(request),
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setRoleGrantPermission(request),
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> observer) {
    propose(
        observer,
        KvCommand.newBuilder().setRoleRevokePermission(request),
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
    query(
        observer,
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

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
    query(
        observer,
        (auth, access) -> {
          access.requireRoot();
          return AuthRoleListResponse.newBuilder()
              .setHeader(header())
              .addAllRoles(auth.roles().keySet())
              .build();
        });
  }

  /** Answers a query after a read barrier. The permission check and the response use the same users and roles. */
  private <T> void query(StreamObserver<T> observer, BiFunction<AuthState, Permissions, T> reader) {
    Caller caller = CallerContext.caller();
    UnaryReply.send(
        observer,
        router
            .commandBarrier()
            .thenApply(
                index -> {
                  AuthState auth = state.auth();
                  return reader.apply(auth, Permissions.of(auth, caller));
                }));
  }

  private <T> void propose(
      StreamObserver<T> observer,
      KvCommand.Builder command,
      Function<ResponseHeader, T> toResponse) {
    proposeWhenReady(observer, CompletableFuture.completedFuture(command), toResponse);
  }

  /** Proposes the command when its future completes. A command with a password must wait for the password's hash. */
  private <T> void proposeWhenReady(
      StreamObserver<T> observer,
      CompletableFuture<KvCommand.Builder> pendingCommand,
      Function<ResponseHeader, T> toResponse) {
    Caller caller = CallerContext.caller();
    UnaryReply.send(
        observer,
        pendingCommand
            .thenCompose(
                command -> router.propose(caller == null ? command : command.setCaller(caller)))
            .thenApply(
                result -> {
                  CommandDone done = CommandResults.of(result, CommandDone.class);
                  return toResponse.apply(router.header(done.getHeader().getRevision()).build());
                }));
  }

  private ResponseHeader header() {
    return router.header(state.events().currentRevision()).build();
  }
}
