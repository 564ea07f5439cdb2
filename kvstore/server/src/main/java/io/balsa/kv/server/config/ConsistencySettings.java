package io.balsa.kv.server.config;

import io.balsa.kv.maintenance.ConsistencyChecker;
import io.balsa.kv.model.UsageException;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * When a member compares its state with the states of the other members.
 *
 * @param atStart whether a start also compares the complete data before the member serves requests
 */
public record ConsistencySettings(Duration pause, boolean atStart) {

  /**
   * Reads etcd's corruption check flags. They can shorten the interval between checks but not extend it, because a check is cheap
   * in Balsa.
   */
  static ConsistencySettings of(Flags flags) {
    Duration hashes = flags.duration("compact-hash-check-time");
    if (hashes.isZero()) {
      throw new UsageException("--compact-hash-check-time must be greater than 0");
    }
    Duration pause =
        Stream.of(flags.duration("corrupt-check-time"), hashes)
            .filter(given -> !given.isZero() && given.compareTo(ConsistencyChecker.PAUSE) < 0)
            .min(Duration::compareTo)
            .orElse(ConsistencyChecker.PAUSE);
    return new ConsistencySettings(pause, flags.isOn("InitialCorruptCheck"));
  }
}
