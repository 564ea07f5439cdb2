package io.balsa.raft.session;

/** A monotonic clock that depends only on log entries, and is therefore identical on all replicas. Not thread-safe. */
final class LogTime {
  /*
   * Idle sessions must expire. If each replica used its own clock, one replica could expire a session that still exists
   * on another replica. Only one of the two replicas would then apply the session's next command, and the states of the
   * replicas would diverge (trap T6). The time must therefore come from the log.
   *
   * The clients provide the time. Each response contains the current log time. The client adds the time that has passed
   * on its monotonic clock since the response, and stamps its next command with the sum:
   *
   *        entry:      e1 ── response: T=100 ────┐                        (the client)
   *                                              └── 7 s pass ──► e2 stamped 107
   *        log time:   100                                            max(log time, 107)
   *
   * The clocks of different machines are never compared, and the date isn't used, so a wrong date has no effect.
   *
   * Log time never runs ahead of real time. A client starts from a log time that isn't ahead, and adds only time that
   * has really passed, so its stamps aren't ahead either. The log time is the maximum of these stamps. Delayed,
   * duplicated and reordered entries carry older stamps, which have no effect. (It would be unsafe to advance the log
   * time by the difference between successive stamps of each client: after a partition, ten clients would together
   * advance it by ten times the duration of the partition.)
   *
   * Log time may run slow, which is harmless: sessions then expire late. Without
   * proposals, log time stands still, so sessions survive an outage of the whole cluster.
   *
   * A member replaces the stamps of remote clients with its own; see SessionGateway. Only the clocks of members matter:
   *   stopped          The client's stamps have no effect. Other clients advance the log time, and the next response
   *                    corrects the client's estimate.
   *   runs backwards   The client uses its highest clock reading, so this is equivalent to a stopped clock.
   *   jumps ahead      A stamp that is more than a quarter of the TTL ahead is ignored, and the response corrects the
   *                    client's estimate. A smaller jump advances the log time once, and other sessions expire
   *                    earlier by at most a quarter of their TTL. The same rule covers clients that were suspended or
   *                    partitioned while the log time ran slow.
   *   runs too fast    This can't be detected while other clients are idle. Sessions send keep-alives every eighth of
   *                    their TTL, so only a clock that is several times too fast could expire them.
   */
  private static final int STEPS_PER_TTL = 4;

  private long now;

  LogTime(long now) {
    this.now = now;
  }

  long now() {
    return now;
  }

  /** Advances the time to the stamp of an applied entry, unless the stamp is more than a quarter of the TTL ahead. */
  void advance(long stamp, long ttlNanos) {
    if (stamp > now && stamp - now <= ttlNanos / STEPS_PER_TTL) {
      now = stamp;
    }
  }
}
