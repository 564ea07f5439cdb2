package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.state.auth.AuthState;
import java.text.ParseException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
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
   * A random id makes each token unique, so that a logout ends no other login. A member remembers a logout in memory,
   * until the token expires.
   *
   * Verified tokens are cached until they expire, because checking a signature takes longer than most calls.
   */
  private static final Logger log = LoggerFactory.getLogger(JwtTokens.class);
  private static final String USER = "username";
  private static final String REVISION = "revision";

  /** The heap size of a cached token without its text and its user. A logout takes less. */
  private static final int ENTRY_BYTES = 272;

  private final JwtConfig config;
  private final InstantSource clock;
  private final Map<String, Verified> verified = new ConcurrentHashMap<>();

  private final AtomicLong cachedBytes = new AtomicLong();
  private final long cacheBytesMax;

  private final Supplier<RandomGenerator> random;

  /** The expiry of each token that was logged out, by its digest. */
  private final Map<ByteString, Long> ended = new ConcurrentHashMap<>();

  private record Verified(Caller caller, Instant expiresAt, ByteString digest) {}

  public JwtTokens(
      JwtConfig config, InstantSource clock, Supplier<RandomGenerator> random, long cacheBytesMax) {
    this.random = random;
    this.cacheBytesMax = cacheBytesMax;
    this.config = config;
    this.clock = clock;
  }

  @Override
  public CompletableFuture<String> issue(Caller caller) {
    if (config.signer().isEmpty()) {
      log.warn("rejected a login: this member can't issue tokens without priv-key in --auth-token");
      return CompletableFuture.failedFuture(KvError.INVALID_AUTH_TOKEN.exception());
    }
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .jwtID(Long.toHexString(random.get().nextLong()))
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

  /** Leaves out the signature, because several signatures can be valid for one token. */
  @Override
  public ByteString digest(String token) {
    String parsed = token.trim(); // As SignedJWT.parse does.
    return Digests.sha256(parsed.substring(0, Math.max(0, parsed.lastIndexOf('.'))));
  }

  @Override
  public TokenEnd end(String token) {
    forgetExpired();
    if ((long) ended.size() * ENTRY_BYTES >= cacheBytesMax) {
      throw new LimitException(Reason.TOO_MANY_TOKENS);
    }
    Verified valid = verify(token);
    return new TokenEnd(valid.digest(), valid.expiresAt().toEpochMilli());
  }

  @Override
  public void onEnded(TokenEnd end) {
    forgetExpired();
    ended.put(end.digest(), end.expiresMillis());
  }

  private void forgetExpired() {
    long now = clock.millis();
    ended.values().removeIf(expiresMillis -> expiresMillis <= now);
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
    if (!clock.instant().isBefore(cached.expiresAt()) || ended.containsKey(cached.digest())) {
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
            expiresAt.toInstant(),
            digest(token));
      }
    } catch (ParseException | JOSEException e) {
      log.debug("rejected an invalid token", e);
    }
    throw KvError.INVALID_AUTH_TOKEN.exception();
  }
}
