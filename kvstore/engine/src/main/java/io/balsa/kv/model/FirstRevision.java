package io.balsa.kv.model;

import java.time.Instant;
import java.util.SplittableRandom;

/**
 * The revision at which a new history begins: that of a restored or forced cluster, or of a standby that may lack writes. Stateless.
 *
 * <p>Nothing records the revisions of all abandoned histories, so the time tells them apart. A history begins at the number of 10 µs
 * ticks since 2025. Unless it averages over 100,000 revisions a second, it stays behind this count, and thus below the beginning of
 * any later history. The count has 14 digits until 2056, which Lua's JSON keeps exact, and is far below JavaScript's 2^53.
 *
 * <p>If a known revision is beyond the count, a clock is or was wrong. The history then begins whole laps ahead of the count. Its
 * beginning thus still moves with the clock, and later histories need no further lap while the clock is right.
 */
public final class FirstRevision {
  /** No build that has this class is older. */
  public static final Instant EARLIEST_TIME = Instant.parse("2026-11-20T00:00:00Z");

  private static final long EPOCH_MILLIS = Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();
  private static final long TICKS_PER_MILLI = 100;

  /** About 116 days. Some 9,000 laps fit below 2^53. */
  private static final long LAP = 1_000_000_000_000L;

  /** The room for writes after the highest known one, if the clock doesn't bound them. As ticks, it is almost three hours. */
  private static final long MARGIN = 1_000_000_000;

  private FirstRevision() {}

  /**
   * Returns the first revision of a history that begins now. The caller must also compact all earlier ones.
   *
   * @param highestKnown the highest revision that the state, the archive or the operator knows. Add no margin for lost writes: one
   *     that exceeds the count would put this history above those that begin later
   */
  public static long ofNewHistory(long highestKnown, long nowMillis) {
    // A clock that was never set shows nearly the same time after each boot, so scatter its values.
    boolean isSet = isPlausible(nowMillis);
    long ticks = isSet ? ticks(nowMillis) : new SplittableRandom(nowMillis).nextLong(LAP);
    long lowest = highestKnown + MARGIN;
    return isSet && highestKnown < ticks ? ticks : lowest + Math.floorMod(ticks - lowest, LAP);
  }

  /** Whether a clock that shows this time can be right. */
  public static boolean isPlausible(long nowMillis) {
    return nowMillis >= EARLIEST_TIME.toEpochMilli();
  }

  /**
   * Returns a value for {@code highestKnown} that stands for this time. It has no effect on a clock that is at most a few hours behind,
   * and makes any slower one begin no lower than this one would.
   */
  public static long knownAt(long nowMillis) {
    return isPlausible(nowMillis) ? ticks(nowMillis) - MARGIN : 0;
  }

  private static long ticks(long millis) {
    return (millis - EPOCH_MILLIS) * TICKS_PER_MILLI;
  }
}
