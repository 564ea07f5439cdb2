package io.balsa.kv.simulator.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.auth.AuthConfig;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.member.MemberProcess;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A token that a member has issued, and the bounds of its lifetime by the clock of each member. */
final class Token {
  private final String user;
  private final List<Long> epochs;

  /** The expiry of a JWT by the wall clock; empty for a simple token. */
  private final OptionalLong expiresMillis;

  private final long ttlNanos;
  private final Sessions sessions;

  /** Tracks when each member has learned of a simple token, and when it last used it. */
  static final class Sessions {
    /** The index of the command that issues the token. */
    long index;

    private final Map<MemberProcess, Long> startNanos = new HashMap<>();
    private final Map<MemberProcess, Long> usedNanos = new HashMap<>();
    private final List<SimCall> openCalls = new ArrayList<>();

    void onIssued(MemberProcess process) {
      startNanos.putIfAbsent(process, process.runtime().nanoTime());
      onUse(process);
    }

    /** A snapshot may stand for a logout, so the member forgets the token. */
    void onRestored(MemberProcess process) {
      startNanos.remove(process);
    }

    private void onUse(MemberProcess process) {
      usedNanos.put(process, process.runtime().nanoTime());
    }
  }

  /** @param epochs the {@linkplain Policy#epochs epochs} during the login in which its password was right */
  Token(String user, List<Long> epochs, MemberProcess issuer, Sessions sessions) {
    this.user = user;
    this.epochs = epochs;
    this.sessions = sessions;
    AuthConfig config = issuer.config().auth();
    this.ttlNanos = config.tokenTtl().toNanos();
    long issuedSecond = issuer.runtime().currentTimeMillis() / 1000;
    this.expiresMillis =
        config.jwt().stream()
            .mapToLong(jwt -> issuedSecond * 1000 + jwt.ttl().toMillis())
            .findAny();
  }

  /** Returns the SHA-256 hash by which the Raft log identifies a simple token. */
  static ByteString digest(String token) {
    byte[] secret = token.substring(0, token.indexOf('.')).getBytes(StandardCharsets.UTF_8);
    try {
      return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(secret));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the token's user; null if the token is no longer valid with these users and roles. */
  @Nullable String userIn(Policy policy) {
    return epochs.contains(policy.epoch(user)) ? user : null;
  }

  /** Returns a test for whether the member must refuse the request that it is now receiving, because of the token's age. */
  BooleanSupplier onRequest(SimCall call, MemberProcess process) {
    if (expiresMillis.isPresent()) {
      boolean wasExpired = isPastExpiry(process);
      return () -> wasExpired && isPastExpiry(process); // The clock may be set back.
    }
    long now = process.runtime().nanoTime();
    boolean isExpired =
        sessions.startNanos.containsKey(process)
            && now - sessions.usedNanos.getOrDefault(process, now) > ttlNanos
            && sessions.openCalls.stream()
                .noneMatch(open -> open.member().equals(process.member()));
    sessions.openCalls.add(call);
    return () -> isExpired;
  }

  /** Records that a call which the oracle doesn't check has used the token, which may have extended its life. */
  void onUse(MemberProcess process) {
    sessions.onUse(process);
  }

  /** Reports that the member won't look the token up again for this call. Idempotent. */
  void onLastUse(SimCall call, MemberProcess process) {
    if (sessions.openCalls.removeIf(call::equals)) {
      sessions.onUse(process);
    }
  }

  /**
   * Returns whether the member must accept this token. It may reject a simple token that was issued before its start or its
   * snapshot, but must wait for one that it hasn't applied yet.
   */
  boolean mustBeAccepted(Policy policy, MemberProcess process, long appliedIndex) {
    if (!epochs.equals(List.of(policy.epoch(user)))) {
      return false;
    } else if (expiresMillis.isPresent()) {
      return !isPastExpiry(process);
    }
    Long start = sessions.startNanos.get(process);
    return start == null
        ? appliedIndex < sessions.index
        : process.runtime().nanoTime() - start <= ttlNanos;
  }

  private boolean isPastExpiry(MemberProcess process) {
    return process.runtime().currentTimeMillis() >= expiresMillis.orElseThrow();
  }
}
