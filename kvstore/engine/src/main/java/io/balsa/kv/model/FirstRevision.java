package io.balsa.kv.model;

import java.time.Instant;

/**
 * The revision at which a new history begins: that of a restored or forced cluster, or of a standby that may lack writes. Stateless.
 *
 * <p>Nothing records the revisions of all abandoned histories, so the time tells them apart. A history begins at the number of 10 µs
 * ticks since 2025. Unless it averages over 100,000 revisions a second, it stays behind this count, and thus below the beginning of
 * any later history. The count has 14 digits until 2056, which Lua's JSON keeps exact, and is far below JavaScript's 2^53.
 */
public final class FirstRevision {
  private static final long EPOCH_MILLIS = Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();
  private static final long TICKS_PER_MILLI = 100;

  /** The smallest count, for a clock that was never set. */
  private static final long TICKS_MIN = 1_000_000_000;

  private FirstRevision() {}

  /**
   * Returns the first revision of a history that begins now. The caller must also compact all earlier ones.
   *
   * @param highestKnown the highest revision that the state, the archive or the operator knows. Add no margin for lost writes: one
   *     that exceeds the count would put this history above those that begin later
   */
  public static long ofNewHistory(long highestKnown, long nowMillis) {
    long ticks = Math.max(TICKS_MIN, (nowMillis - EPOCH_MILLIS) * TICKS_PER_MILLI);
    // If the count is behind, a clock is or was wrong. The sum still rises with each repetition.
    return highestKnown < ticks ? ticks : highestKnown + ticks;
  }
}
