package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.KvError;
import io.balsa.kv.model.KvException;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.CheckingListener;
import io.balsa.kv.rpc.ClientCertificate;
import io.balsa.kv.rpc.DeferredCall;
import io.balsa.kv.rpc.ForwardedCall;
import io.balsa.kv.rpc.GrpcErrors;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.watch.WatchAuthorizer;
import io.balsa.raft.model.NodeStoppedException;
import io.grpc.CallCredentials;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates client calls, and rejects each call without the permission that {@link CallPermissions} requires.
 * Thread-safe; doesn't block.
 */
public final class AuthInterceptor implements ServerInterceptor, WatchAuthorizer {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final String BEARER = "Bearer ";
  private static final Context.Key<Identity> IDENTITY = Context.key("identity");

  private final Supplier<AuthState> auth;
  private final Tokens tokens;
  private final CertificateUserTokens certificateUserTokens;
  private final RequestRouter router;
  private final boolean certificateUsers;

  /** What a client has sent to identify its user. As in etcd, the certificate counts only if there is no token. */
  private record Identity(@Nullable String token, @Nullable String commonName) {
    boolean isEmpty() {
      return token == null && commonName == null;
    }
  }

  AuthInterceptor(
      Supplier<AuthState> auth,
      Tokens tokens,
      CertificateUserTokens certificateUserTokens,
      RequestRouter router,
      boolean certificateUsers) {
    this.auth = auth;
    this.tokens = tokens;
    this.certificateUserTokens = certificateUserTokens;
    this.router = router;
    this.certificateUsers = certificateUsers;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    try {
      AuthState now = auth.get();
      return now.enabled() ? authenticate(call, headers, next, now) : next.startCall(call, headers);
    } catch (KvException | NodeStoppedException e) {
      return GrpcErrors.reject(call, e);
    }
  }

  private <Q, R> ServerCall.Listener<Q> authenticate(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next, AuthState now) {
    CallPermissions.Rule rule =
        CallPermissions.of(call.getMethodDescriptor().getFullMethodName())
            .orElseThrow(KvError.PERMISSION_DENIED::exception);
    String token = token(headers);
    boolean isOptional = rule.kind() == CallPermissions.Kind.OPTIONAL;
    if (rule.kind() == CallPermissions.Kind.OPEN || (isOptional && token == null)) {
      return next.startCall(call, headers);
    }
    // The certificate on a forwarded call belongs to the member that has forwarded it.
    boolean isFromUser = certificateUsers && !ForwardedCall.isMarked(headers);
    String commonName = isFromUser ? ClientCertificate.commonName(call) : null;
    Identity identity = new Identity(token, commonName);
    if (token != null && tokens.mayBeUnapplied(token, now)) {
      return new DeferredCall<Q>()
          .startAfter(router.readBarrier(), () -> start(call, headers, next, rule, identity), call);
    }
    return start(call, headers, next, rule, identity);
  }

  private <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next,
      CallPermissions.Rule rule,
      Identity identity) {
    try {
      if (rule.kind() == CallPermissions.Kind.PER_WATCH) {
        return Contexts.interceptCall(
            Context.current().withValue(IDENTITY, identity), call, headers, next);
      }
      if (rule.kind() == CallPermissions.Kind.TXN && identity.isEmpty()) {
        return new CheckingListener<>(
            call, AuthInterceptor::requireEmptyTxn, next.startCall(call, headers));
      }
      AuthState now = auth.get();
      Caller caller = resolve(identity, now);
      Permissions access = Permissions.of(now, caller);
      return new CheckingListener<>(
          call,
          request -> rule.check().accept(access, request),
          Contexts.interceptCall(
              CallerContext.of(caller, credentials(identity, caller)), call, headers, next));
    } catch (KvException | NodeStoppedException e) {
      return GrpcErrors.reject(call, e);
    }
  }

  private static void requireEmptyTxn(Object request) {
    if (!request.equals(TxnRequest.getDefaultInstance())) {
      throw KvError.USER_EMPTY.exception();
    }
  }

  private Caller resolve(@Nullable Identity identity, AuthState now) {
    if (identity != null && identity.token() != null) {
      return tokens.resolve(identity.token(), now);
    }
    if (identity != null && identity.commonName() != null) {
      return Caller.newBuilder()
          .setUser(identity.commonName())
          .setAuthRevision(now.revision())
          .build();
    }
    throw KvError.USER_EMPTY.exception();
  }

  /** Returns the credentials for forwarding the call to the leader. */
  private CallCredentials credentials(Identity identity, Caller caller) {
    String token = identity.token();
    return new TokenCredentials(
        token == null
            ? () -> certificateUserTokens.of(caller)
            : () -> CompletableFuture.completedFuture(token));
  }

  private static @Nullable String token(Metadata headers) {
    String token = headers.get(TOKEN);
    String credentials = token != null ? token : headers.get(AUTHORIZATION);
    return credentials != null && credentials.startsWith(BEARER)
        ? credentials.substring(BEARER.length())
        : credentials;
  }

  /**
   * Checks the user's permission to watch the requested keys. First waits for a read barrier, because this member's
   * users and roles may be outdated. If the barrier fails, the check uses the outdated users and roles. As in etcd,
   * revoking the permission doesn't end the watch.
   */
  @Override
  public CompletableFuture<Optional<KvError>> check(WatchCreateRequest request) {
    try {
      if (!auth.get().enabled()) {
        return WatchAuthorizer.ALLOW_ALL.check(request);
      }
    } catch (NodeStoppedException e) {
      return CompletableFuture.failedFuture(e);
    }
    Identity identity = IDENTITY.get();
    return router.readBarrier().handle((index, failure) -> checkPermission(request, identity));
  }

  private Optional<KvError> checkPermission(
      WatchCreateRequest request, @Nullable Identity identity) {
    try {
      AuthState now = auth.get();
      if (now.enabled()) {
        Permissions.of(now, resolve(identity, now)).read(firstKey(request), request.getRangeEnd());
      }
      return Optional.empty();
    } catch (KvException e) {
      return Optional.of(e.error());
    }
  }

  /** Returns the first watched key. An empty key in the request means the smallest possible key. */
  private static ByteString firstKey(WatchCreateRequest request) {
    return request.getKey().isEmpty() ? ByteString.copyFrom(new byte[] {0}) : request.getKey();
  }
}
