package io.balsa.kv.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.state.auth.AuthState;
import java.text.ParseException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** JSON Web Tokens with the user name. Any member can verify them; other systems can issue them. Thread-safe. */
public final class JwtTokens implements Tokens {
  /*
   * The claims are the same as in etcd: username, revision and exp. In etcd, any change of a user or role invalidates
   * all tokens. In Balsa, a token stays valid until it expires, its user is deleted, the user's password changes, or
   * authentication is disabled. Changes of permissions needn't invalidate tokens, because every call is checked against
   * the current roles.
   *
   * Verified tokens are cached until they expire, because checking a signature takes longer than most calls.
   */
  private static final Logger log = LoggerFactory.getLogger(JwtTokens.class);
  private static final String USER = "username";
  private static final String REVISION = "revision";

  /** The heap size of a cached token without its text and its user. */
  private static final int ENTRY_BYTES = 272;

  private final JwtConfig config;
  private final InstantSource clock;
  private final Map<String, Verified> verified = new ConcurrentHashMap<>();

  private final AtomicLong cachedBytes = new AtomicLong();
  private final long cacheBytesMax;

  private record Verified(Caller caller, Instant expiresAt) {}

  public JwtTokens(JwtConfig config, InstantSource clock, long cacheBytesMax) {
    this.cacheBytesMax = cacheBytesMax;
    this.config = config;
    this.clock = clock;
  }

  @Override
  public CompletableFuture<String> issue(Caller caller) {
    if (!canIssue()) {
      return CompletableFuture.failedFuture(KvError.INVALID_AUTH_TOKEN.exception());
    }
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .claim(USER, caller.getUser())
            .claim(REVISION, caller.getAuthRevision())
            .expirationTime(Date.from(clock.instant().plus(config.ttl())))
            .build();
    SignedJWT token = new SignedJWT(new JWSHeader(config.algorithm()), claims);
    try {
      token.sign(config.signer().get());
    } catch (JOSEException e) {
      return CompletableFuture.failedFuture(e);
    }
    return CompletableFuture.completedFuture(token.serialize());
  }

  /** Returns false, and logs the refusal, if only other systems may issue tokens. */
  boolean canIssue() {
    if (config.signer().isEmpty()) {
      log.warn("rejected a login: this member can't issue tokens without priv-key in --auth-token");
    }
    return config.signer().isPresent();
  }

  @Override
  public Caller resolve(String token, AuthState auth) {
    Caller caller = verify(token).caller();
    if (auth.user(caller.getUser()).isEmpty()) {
      throw KvError.INVALID_AUTH_TOKEN.exception();
    }
    if (!auth.trusts(caller)) {
      throw KvError.AUTH_OLD_REVISION.exception();
    }
    return caller.toBuilder().setAuthRevision(auth.revision()).build();
  }

  @Override
  public boolean mayBeUnapplied(String token, AuthState auth) {
    try {
      // As in etcd, AuthEnable doesn't raise the revision. Tokens are only issued after it, so a
      // token of the current revision can still be ahead of this member.
      long revision = verify(token).caller().getAuthRevision();
      return revision > auth.revision() || (revision == auth.revision() && !auth.enabled());
    } catch (KvException e) {
      return false;
    }
  }

  private Verified verify(String token) {
    Verified cached = verified.get(token);
    if (cached == null) {
      cached = readAndVerify(token);
      long bytes = ENTRY_BYTES + 2L * token.length();
      if (cachedBytes.addAndGet(bytes) > cacheBytesMax) {
        verified.clear();
        cachedBytes.set(bytes);
      }
      verified.put(token, cached);
    }
    if (!clock.instant().isBefore(cached.expiresAt())) {
      verified.remove(token);
      throw KvError.INVALID_AUTH_TOKEN.exception();
    }
    return cached;
  }

  private Verified readAndVerify(String token) {
    try {
      SignedJWT jwt = SignedJWT.parse(token);
      JWTClaimsSet claims = jwt.getJWTClaimsSet();
      String user = claims.getStringClaim(USER);
      Long revision = claims.getLongClaim(REVISION);
      Date expiresAt = claims.getExpirationTime();
      // The algorithm comes from the configuration, never from the token.
      if (config.algorithm().equals(jwt.getHeader().getAlgorithm())
          && jwt.verify(config.verifier())
          && user != null
          && revision != null
          && expiresAt != null) {
        return new Verified(
            Caller.newBuilder().setUser(user).setAuthRevision(revision).build(),
            expiresAt.toInstant());
      }
    } catch (ParseException | JOSEException e) {
      log.debug("rejected an invalid token", e);
    }
    throw KvError.INVALID_AUTH_TOKEN.exception();
  }
}
