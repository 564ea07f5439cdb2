package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.TokenIssue;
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

  /** Called on the apply thread when any member has issued a token, and again when this member replays its log. */
  default void onIssued(TokenIssue issued) {}

  /** Returns the digest by which the log names a token. The token needn't be valid. */
  ByteString digest(String token);

  /** Returns the logout of a valid token. */
  default TokenEnd end(String token) {
    return new TokenEnd(digest(token), 0);
  }

  /** Called like {@link #onIssued}, when a client has logged out at any member. */
  void onEnded(TokenEnd end);

  /** Called on the apply thread when a snapshot has replaced entries of the log, which may include logouts. */
  default void onRestored() {}

  /** Like {@link #resolve}, but doesn't prolong the token's life. */
  default Caller peek(String token, AuthState auth) {
    return resolve(token, auth);
  }
}
