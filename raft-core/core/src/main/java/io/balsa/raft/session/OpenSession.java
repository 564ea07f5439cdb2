package io.balsa.raft.session;

import java.util.Optional;

/** What a client knows about its session. The monitor of its {@link OrderedProposer} guards the fields. */
final class OpenSession {
  // The times since the session's last renewal, in sixteenths of the TTL, after which the client
  // sends a keep-alive, closes an unused session, and reports the session as suspended.
  private static final int KEEP_ALIVE_AGE = 3;
  private static final int UNUSED_AGE = 5;
  private static final int SUSPENSION_AGE = 10;
  private static final int WHOLE_TTL = 16;

  /*
   *    renewal sent   keep-alive        first report    suspended      earliest expiry
   *        ├──────────────┼──────────────────┼──────────────┼────────────────┼──►
   *        0        3/16 to 5/16            1/2        5/8 to 3/4            1    TTL
   *
   * The client looks at the time eight times per TTL. It closes a session that owns nothing before the first report.
   */
  final long id;
  final SessionLimits limits;
  private final long nonce;

  /** Whether the session stays open without commands, because it may own something in the replicated state, such as a lock. */
  boolean isKept;

  /**
   * Whether a caller has missed the result of a command by which the session may have acquired something, such as a lock. The
   * session must then be closed. Also read without the monitor.
   */
  volatile boolean hasLostResult;

  /** Whether the group has reported the end of the session. */
  boolean hasEnded;

  /** Whether the commands wait until a keep-alive has succeeded. */
  boolean isProbing;

  int keepAlivesInFlight;
  private boolean isSuspended;

  /** The time at which the latest request that the group has committed was sent. */
  private long renewedAt;

  OpenSession(SessionResult.Opened<?> opened, long nonce, long sentAt) {
    this.id = opened.session();
    this.limits = opened.limits();
    this.nonce = nonce;
    this.renewedAt = sentAt;
  }

  SessionCommand.Header header(long acknowledged) {
    return new SessionCommand.Header(id, acknowledged, nonce);
  }

  long tickNanos() {
    return limits.ttlNanos() / 8;
  }

  void onRenewed(long sentAt) {
    renewedAt = Math.max(renewedAt, sentAt);
  }

  /**
   * Returns whether a keep-alive is due. Several may be in flight, to bypass a member that hangs. After a whole TTL without
   * success, only one is sent at a time, because more would only add load.
   */
  boolean needsKeepAlive(long now) {
    return isOlderThan(KEEP_ALIVE_AGE, now) && (keepAlivesInFlight == 0 || !mayHaveExpired(now));
  }

  boolean isUnused(long now) {
    return !isKept && isOlderThan(UNUSED_AGE, now);
  }

  boolean mayHaveExpired(long now) {
    return isOlderThan(WHOLE_TTL, now);
  }

  /** Returns the event if the session was suspended or resumed since the last call. */
  Optional<SessionEvent> takeEvent(long now) {
    if (isSuspended == (hasLostResult || (isKept && isOlderThan(SUSPENSION_AGE, now)))) {
      return Optional.empty();
    }
    isSuspended = !isSuspended;
    return Optional.of(isSuspended ? SessionEvent.SUSPENDED : SessionEvent.RESUMED);
  }

  private boolean isOlderThan(int sixteenthsOfTtl, long now) {
    return now - renewedAt >= limits.ttlNanos() / WHOLE_TTL * sixteenthsOfTtl;
  }
}
