package io.balsa.kv.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientCertificate;
import io.balsa.kv.rpc.DeferredCall;
import io.balsa.kv.rpc.GrpcErrors;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.watch.WatchAuthorizer;
import io.balsa.raft.model.NodeStoppedException;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Subjects each call to its rule in {@link CallPermissions}. Nothing is decided when the headers arrive, because a client
 * can keep a call open for any time; see {@link AuthorizedCall}. Thread-safe; doesn't block.
 */
public final class AuthInterceptor implements ServerInterceptor, WatchAuthorizer {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final String BEARER = "Bearer ";
  private static final Context.Key<Identity> IDENTITY = Context.key("identity");
  private static final Owner ANONYMOUS = auth -> Permissions.of(auth, null);

  private final Supplier<AuthState> auth;
  private final Tokens tokens;
  private final RequestRouter router;
  private final boolean certificateUsers;

  /** What a client has sent to identify its user. As in etcd, the certificate counts only if there is no token. */
  final class Identity {
    private final ServerCall<?, ?> call;
    private final @Nullable String token;

    private Identity(ServerCall<?, ?> call, Metadata headers) {
      this.call = call;
      this.token = token(headers);
    }

    boolean hasToken() {
      return token != null;
    }

    /** @throws KvException if the client isn't authenticated in this state */
    Caller resolve(AuthState now) {
      if (token != null) {
        return tokens.resolve(token, now);
      }
      String commonName = certificateUsers ? ClientCertificate.commonName(call) : null;
      if (commonName == null) {
        throw KvError.USER_EMPTY.exception();
      }
      return Caller.newBuilder().setUser(commonName).setAuthRevision(now.revision()).build();
    }
  }

  AuthInterceptor(
      Supplier<AuthState> auth, Tokens tokens, RequestRouter router, boolean certificateUsers) {
    this.auth = auth;
    this.tokens = tokens;
    this.router = router;
    this.certificateUsers = certificateUsers;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    CallPermissions.Rule rule =
        CallPermissions.of(call.getMethodDescriptor().getFullMethodName())
            .orElse(CallPermissions.DENIED);
    if (rule.kind() == CallPermissions.Kind.OPEN) {
      return next.startCall(call, headers);
    }
    Identity identity = new Identity(call, headers);
    Supplier<ServerCall.Listener<Q>> start =
        () -> {
          if (rule.kind() == CallPermissions.Kind.PER_WATCH) {
            return Contexts.interceptCall(
                Context.current().withValue(IDENTITY, identity), call, headers, next);
          }
          AuthorizedCall<Q, R> authorized = new AuthorizedCall<>(call, rule, identity, auth);
          return authorized.listener(next.startCall(authorized, headers));
        };
    try {
      if (identity.token != null && tokens.mayBeUnapplied(identity.token, auth.get())) {
        return new DeferredCall<Q>().startAfter(router.readBarrier(), start, call);
      }
    } catch (NodeStoppedException e) {
      return GrpcErrors.reject(call, e);
    }
    return start.get();
  }

  private static @Nullable String token(Metadata headers) {
    String token = headers.get(TOKEN);
    String credentials = token != null ? token : headers.get(AUTHORIZATION);
    return credentials != null && credentials.startsWith(BEARER)
        ? credentials.substring(BEARER.length())
        : credentials;
  }

  /**
   * While authentication is enabled, first waits for a read barrier, because this member's users and roles may be
   * outdated. The token is verified only once: as in etcd, a watch continues when its token expires.
   */
  @Override
  public CompletableFuture<Owner> identify() {
    Identity identity = IDENTITY.get();
    try {
      return auth.get().enabled()
          ? router.readBarrier().thenApply(passed -> owner(identity))
          : CompletableFuture.completedFuture(ANONYMOUS);
    } catch (NodeStoppedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private Owner owner(Identity identity) {
    AuthState now = auth.get();
    try {
      Caller caller = now.enabled() ? identity.resolve(now) : null;
      return later -> Permissions.of(later, caller);
    } catch (KvException refusal) {
      return later -> {
        throw refusal;
      };
    }
  }
}
