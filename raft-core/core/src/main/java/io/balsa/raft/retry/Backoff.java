package io.balsa.raft.retry;

import java.time.Duration;

/**
 * Exponential backoff: a pause that doubles with each retry, up to a maximum. The caller counts the retries and supplies the
 * randomness, so a simulation stays deterministic.
 */
public record Backoff(Duration first, Duration max) {
  /** @param retries the number of earlier pauses since the last success */
  public Duration pause(int retries) {
    long nanos = first.toNanos();
    boolean overflows = retries >= Long.numberOfLeadingZeros(nanos);
    return overflows || nanos << retries > max.toNanos() ? max : Duration.ofNanos(nanos << retries);
  }

  /**
   * Returns between half of the {@linkplain #pause pause} and all of it, so that callers that failed together don't retry together.
   *
   * @param random any number
   */
  public Duration jitteredPause(int retries, long random) {
    long half = pause(retries).toNanos() / 2;
    return Duration.ofNanos(half + Math.floorMod(random, half));
  }
}
