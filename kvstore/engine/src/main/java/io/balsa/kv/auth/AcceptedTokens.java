package io.balsa.kv.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.state.auth.AuthState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The kinds of tokens that a member accepts. Only simple tokens can be logged out: they are valid only while a member remembers
 * them, so a member that forgets a logout forgets its login too. Thread-safe.
 *
 * @param signed present if {@code Authenticate} issues JSON Web Tokens
 */
record AcceptedTokens(SimpleTokens simple, Optional<JwtTokens> signed) implements Tokens {

  @Override
  public CompletableFuture<String> issue(Caller caller) {
    return signed.isPresent() ? signed.get().issue(caller) : simple.issue(caller);
  }

  /** Issues a token that {@link #end} accepts, unless this member admits no logins with passwords. */
  CompletableFuture<String> issueSimple(Caller caller) {
    return signed.map(JwtTokens::canIssue).orElse(true)
        ? simple.issue(caller)
        : CompletableFuture.failedFuture(KvError.INVALID_AUTH_TOKEN.exception());
  }

  /** Returns the logout of a valid token. */
  TokenEnd end(String token) {
    if (isSigned(token)) {
      throw new CallException(
          KvError.Code.FAILED_PRECONDITION,
          "balsa: a JSON Web Token can't be logged out: change the password, or log in at /v3/balsa/login");
    }
    return simple.end(token);
  }

  @Override
  public Caller resolve(String token, AuthState auth) {
    return kindOf(token).resolve(token, auth);
  }

  @Override
  public Caller peek(String token, AuthState auth) {
    return kindOf(token).peek(token, auth);
  }

  @Override
  public boolean mayBeUnapplied(String token, AuthState auth) {
    return kindOf(token).mayBeUnapplied(token, auth);
  }

  private Tokens kindOf(String token) {
    return isSigned(token) ? signed.orElseThrow() : simple;
  }

  /** A simple token has one dot, and a JSON Web Token two. */
  private boolean isSigned(String token) {
    return signed.isPresent() && token.indexOf('.', token.indexOf('.') + 1) >= 0;
  }
}
