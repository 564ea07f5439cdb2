package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.state.auth.AuthState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Random tokens. Every member stores the sessions of all tokens in memory. Thread-safe. */
final class SimpleTokens implements Tokens {
  /*
   *   token   secret "." index            192 random bits, and a log index at or after the token's creation
   *   log     digest of the secret, user  replicated, so that a client can use the token on every member
   *   memory  digest -> session           the sessions of all tokens
   *
   * A member rejects an unknown token only after it has applied the log up to the token's index. A member that installs
   * a snapshot has missed logins and logouts, so it knows no token from before the snapshot, and the clients must
   * authenticate again. Neither the log nor a snapshot contains a usable token.
   *
   * Each member removes a session if no client has used the session on that member within the TTL. If the sessions exceed
   * their memory, it also removes those that were unused for the longest time. Their clients authenticate again.
   *
   * A member that restarts after a crash replays the entries that its stored state lacks. As in etcd, the tokens of
   * these entries are valid again and start with a full TTL, because the log contains no times. After a clean stop,
   * the member replays no entries, so all clients must authenticate again.
   */
  private static final int SECRET_BYTES = 24;

  /** The heap size of a session without its user's name. */
  private static final int SESSION_BYTES = 224;

  private final RequestRouter router;
  private final LongSupplier appliedIndex;
  private final long ttlNanos;
  private final long bytesMax;
  private final ClientRejections rejections;
  private final LongSupplier nanoClock;
  private final Supplier<RandomGenerator> secureRandom;
  private final Map<ByteString, Session> sessions = new ConcurrentHashMap<>();

  /** Expired sessions aren't removed before this time. */
  private volatile long sweepAt;

  /** The heap size of the tokens that the last {@link #sweep} has kept, plus those issued since. Used by the apply thread. */
  private long usedBytes;

  private static final class Session {
    final Caller caller;
    volatile long lastUsed;

    Session(Caller caller, long lastUsed) {
      this.caller = caller;
      this.lastUsed = lastUsed;
    }
  }

  /**
   * @param appliedIndex returns the index of the last entry that was reported to all listeners. The state machine's own
   *     applied index isn't suitable, because it advances before {@link #onIssued} is called
   */
  SimpleTokens(
      RequestRouter router,
      LongSupplier appliedIndex,
      Duration ttl,
      long bytesMax,
      ClientRejections rejections,
      LongSupplier nanoClock,
      Supplier<RandomGenerator> secureRandom) {
    this.secureRandom = secureRandom;
    this.router = router;
    this.bytesMax = bytesMax;
    this.rejections = rejections;
    this.appliedIndex = appliedIndex;
    this.ttlNanos = ttl.toNanos();
    this.nanoClock = nanoClock;
    this.sweepAt = nanoClock.getAsLong() + ttlNanos;
  }

  @Override
  public CompletableFuture<String> issue(Caller caller) {
    byte[] bytes = new byte[SECRET_BYTES];
    secureRandom.get().nextBytes(bytes);
    String secret = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    TokenIssue issue =
        TokenIssue.newBuilder()
            .setDigest(digest(secret))
            .setUser(caller.getUser())
            .setAuthRevision(caller.getAuthRevision())
            .build();
    return router
        .propose(KvCommand.newBuilder().setTokenIssue(issue))
        .thenApply(result -> {
          var _ = CommandResults.of(result, CommandDone.class);
          return secret + "." + appliedIndex.getAsLong();
        });
  }

  /** Called on the apply thread when any member has issued a token, and again when this member replays its log. */
  void onIssued(TokenIssue issue) {
    long now = nanoClock.getAsLong();
    Caller caller =
        Caller.newBuilder()
            .setUser(issue.getUser())
            .setAuthRevision(issue.getAuthRevision())
            .build();
    sessions.putIfAbsent(issue.getDigest(), new Session(caller, now));
    usedBytes += bytesOf(caller);
    if (now - sweepAt >= 0 || usedBytes > bytesMax) {
      sweep(now);
    }
  }

  /**
   * Removes the expired tokens, and then the least recently used ones until a quarter of the memory is free, so that sweeps are
   * rare.
   */
  private void sweep(long now) {
    record Use(ByteString digest, long idleNanos, long bytes) {}
    List<Use> uses = new ArrayList<>();
    sessions.forEach((digest, session) ->
        uses.add(new Use(digest, now - session.lastUsed, bytesOf(session.caller))));
    uses.sort(Comparator.comparingLong(Use::idleNanos));
    sweepAt = now + ttlNanos;
    usedBytes = 0;
    for (Use use : uses) {
      if (use.idleNanos > ttlNanos) {
        sessions.remove(use.digest);
      } else if (usedBytes + use.bytes > bytesMax - bytesMax / 4) {
        sessions.remove(use.digest);
        rejections.add(
            Reason.TOO_MANY_TOKENS, () -> "the least recently used tokens expired early");
      } else {
        usedBytes += use.bytes;
      }
    }
  }

  private static long bytesOf(Caller caller) {
    return SESSION_BYTES + 2L * caller.getUser().length();
  }

  @Override
  public Caller resolve(String token, AuthState auth) {
    Session session = session(token, auth);
    session.lastUsed = nanoClock.getAsLong();
    return session.caller.toBuilder().setAuthRevision(auth.revision()).build();
  }

  @Override
  public Caller peek(String token, AuthState auth) {
    return session(token, auth).caller;
  }

  private Session session(String token, AuthState auth) {
    ByteString digest = digest(token);
    Session session = sessions.get(digest);
    long now = nanoClock.getAsLong();
    if (session == null) {
      throw KvError.INVALID_AUTH_TOKEN.exception();
    }
    if (now - session.lastUsed > ttlNanos || !auth.trusts(session.caller)) {
      sessions.remove(digest);
      throw KvError.INVALID_AUTH_TOKEN.exception();
    }
    return session;
  }

  @Override
  public boolean mayBeUnapplied(String token, AuthState auth) {
    int dot = token.indexOf('.');
    try {
      return dot >= 0 && Long.parseLong(token.substring(dot + 1)) > appliedIndex.getAsLong();
    } catch (NumberFormatException e) {
      return false; // Not a simple token.
    }
  }

  /** Returns the digest by which the log names a token. The token needn't be valid. */
  ByteString digest(String token) {
    int dot = token.indexOf('.');
    return Digests.sha256(dot < 0 ? token : token.substring(0, dot));
  }

  TokenEnd end(String token) {
    return new TokenEnd(digest(token));
  }

  /** Called like {@link #onIssued}, when a client has logged out at any member. */
  void onEnded(TokenEnd end) {
    sessions.remove(end.digest());
  }

  /** Called on the apply thread when a snapshot has replaced entries of the log, which may include logouts. */
  void onRestored() {
    sessions.clear();
    usedBytes = 0;
  }
}
