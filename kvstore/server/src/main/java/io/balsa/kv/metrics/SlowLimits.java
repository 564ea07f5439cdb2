package io.balsa.kv.metrics;

import java.time.Duration;

/**
 * The durations above which a warning is logged. Immutable.
 *
 * @param request the limit for unary requests, measured from arrival to response
 * @param apply the limit for applying a batch of commands; also limits read-only requests if it is the lower limit
 */
public record SlowLimits(Duration request, Duration apply) {
  private static final Duration DEFAULT_REQUEST = Duration.ofMillis(300);

  /** Creates the limits from the flags. As in etcd, 0 means the default limit for requests. */
  public static SlowLimits of(Duration request, Duration apply) {
    return new SlowLimits(request.isZero() ? DEFAULT_REQUEST : request, apply);
  }
}
