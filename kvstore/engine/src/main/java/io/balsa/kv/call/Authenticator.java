package io.balsa.kv.call;

import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.state.auth.AuthState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Identifies the users of calls. Thread-safe; no method blocks. */
public interface Authenticator {
  /** Returns this member's current users and roles. */
  AuthState state();

  /**
   * Completes when {@link #state} has all changes that any member has acknowledged. Cancelling the future leaves nothing behind, so
   * clients without a user can't pile up work.
   */
  CompletableFuture<Void> readBarrier();

  /** Like {@link #readBarrier}, but also completes after half a second to a second if this member can't catch up. */
  CompletableFuture<Void> briefBarrier();

  /** Returns the user of a client that has a certificate and no token, whether or not authentication is enabled. */
  @Nullable Caller certificateUser(Credentials credentials);

  /** Returns a read barrier to wait for, if this member may not have applied the entry that issued the token. */
  Optional<CompletableFuture<Void>> catchUp(Credentials credentials);

  /** @throws io.balsa.kv.api.KvException if the client isn't authenticated in this state */
  Caller resolve(Credentials credentials, AuthState state);

  /** @throws io.balsa.kv.api.KvException if authentication is enabled, and the credentials are not those of a user */
  void requireUser(Credentials credentials);
}
