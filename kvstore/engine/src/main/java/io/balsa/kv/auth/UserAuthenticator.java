package io.balsa.kv.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Authenticator;
import io.balsa.kv.call.Credentials;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.SharedRounds;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.watch.WatchAuthorizer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the users of calls and watches by their tokens or certificates. Thread-safe; doesn't block.
 *
 * @param certificateUsers whether the common name in a client's certificate is a user name
 */
public record UserAuthenticator(
    Supplier<AuthState> auth,
    Tokens tokens,
    RequestRouter router,
    SharedRounds<Void> barriers,
    SharedRounds<Void> briefBarriers,
    boolean certificateUsers)
    implements Authenticator, WatchAuthorizer {

  private static final Duration BRIEF_ROUND = Duration.ofMillis(500);

  UserAuthenticator(
      Supplier<AuthState> auth, Tokens tokens, RequestRouter router, boolean certificateUsers) {
    this(
        auth,
        tokens,
        router,
        new SharedRounds<>(router::readBarrier),
        new SharedRounds<>(
            () -> router.readBarrier().acceptEither(router.pause(BRIEF_ROUND), first -> {})),
        certificateUsers);
  }

  @Override
  public AuthState state() {
    return auth.get();
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    return barriers.next();
  }

  @Override
  public CompletableFuture<Void> briefBarrier() {
    return briefBarriers.next();
  }

  /** Unlike a token, a certificate doesn't depend on a password, so it is valid at every auth revision. */
  @Override
  public @Nullable Caller certificateUser(Credentials credentials) {
    String commonName = credentials.certificateUser();
    return certificateUsers && commonName != null && credentials.token() == null
        ? Caller.newBuilder().setUser(commonName).setAuthRevision(AuthState.ANY_REVISION).build()
        : null;
  }

  @Override
  public Optional<CompletableFuture<Void>> catchUp(Credentials credentials) {
    String token = credentials.token();
    return token != null && tokens.mayBeUnapplied(token, state())
        ? Optional.of(router.readBarrier())
        : Optional.empty();
  }

  @Override
  public Caller resolve(Credentials credentials, AuthState now) {
    String token = credentials.token();
    if (token != null) {
      return tokens.resolve(token, now);
    }
    return Optional.ofNullable(certificateUser(credentials))
        .orElseThrow(KvError.USER_EMPTY::exception);
  }

  @Override
  public void requireUser(Credentials credentials) {
    AuthState now = state();
    String token = credentials.token();
    if (now.enabled()) {
      var _ =
          Permissions.of(now, token == null ? resolve(credentials, now) : tokens.peek(token, now));
    }
  }

  /**
   * While authentication is enabled, first waits for a read barrier, because this member's users and roles may be
   * outdated. The token is verified only once: as in etcd, a watch continues when its token expires.
   */
  @Override
  public CompletableFuture<Owner> identify(Credentials credentials) {
    return state().enabled()
        ? router.readBarrier().thenApply(passed -> owner(credentials))
        : CompletableFuture.completedFuture(owner(credentials));
  }

  private Owner owner(Credentials credentials) {
    AuthState now = state();
    try {
      Caller caller = now.enabled() ? resolve(credentials, now) : certificateUser(credentials);
      return later -> Permissions.of(later, caller);
    } catch (KvException refusal) {
      return later -> {
        throw refusal;
      };
    }
  }
}
