package io.balsa.kv.auth;

import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.state.auth.AuthState;
import java.util.concurrent.CompletableFuture;

/** Issues and resolves authentication tokens. Thread-safe; no method blocks. */
public interface Tokens {

  /** Issues a token for a user who was authenticated at the auth revision in {@code caller}. */
  CompletableFuture<String> issue(Caller caller);

  /** Returns a token's user and the current auth revision. Throws a KvException if the token is invalid. */
  Caller resolve(String token, AuthState auth);

  /** Returns whether the token may depend on a log entry that this member hasn't applied yet. */
  default boolean mayBeUnapplied(String token, AuthState auth) {
    return false;
  }

  /** Like {@link #resolve}, but doesn't prolong the token's life. */
  default Caller peek(String token, AuthState auth) {
    return resolve(token, auth);
  }
}
