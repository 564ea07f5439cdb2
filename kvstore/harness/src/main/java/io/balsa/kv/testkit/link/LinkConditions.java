package io.balsa.kv.testkit.link;

import java.time.Duration;

/**
 * The conditions on one direction of a link. Immutable.
 *
 * @param cut whether the link is interrupted; bytes are then delayed without an error until the link is restored
 * @param delay the minimum delay of each chunk; the maximum is twice as long
 * @param bytesPerSecond the bandwidth, or 0 for no limit
 * @param resetChance the probability per chunk that the connection is reset
 * @param flipChance the probability per chunk that a bit is flipped
 */
public record LinkConditions(
    boolean cut, Duration delay, long bytesPerSecond, double resetChance, double flipChance) {
  public static final LinkConditions NORMAL = new LinkConditions(false, Duration.ZERO, 0, 0, 0);
  public static final LinkConditions CUT = new LinkConditions(true, Duration.ZERO, 0, 0, 0);

  public static LinkConditions slow(Duration delay) {
    return new LinkConditions(false, delay, 0, 0, 0);
  }

  public static LinkConditions throttled(long bytesPerSecond) {
    return new LinkConditions(false, Duration.ZERO, bytesPerSecond, 0, 0);
  }

  public static LinkConditions resetting(double chance) {
    return new LinkConditions(false, Duration.ZERO, 0, chance, 0);
  }

  public static LinkConditions flipping(double chance) {
    return new LinkConditions(false, Duration.ZERO, 0, 0, chance);
  }
}
