package io.balsa.raft.archive;

import io.balsa.raft.model.InvalidConfigException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The settings of an {@link Archiver}. All must be positive.
 *
 * @param uploadInterval how long an applied entry waits for its upload at most, while the store keeps up. It must be the same
 *     in all groups that use an archive, because it also determines the {@link #proofInterval}
 * @param snapshotInterval the time span of the entries after which a new snapshot is uploaded. A large state waits one
 *     interval for each 16th of {@code snapshotLogBytes} in its size, and 24 at most
 * @param snapshotLogBytes the size of the entries after which a new snapshot is uploaded, unless the last one is larger
 * @param retention how long each moment remains restorable at least
 * @param bufferBytes the memory for entries that wait for the store. An object has about an eighth of this size, and
 *     the objects in flight take up to about twice this size in addition
 */
public record ArchiverConfig(
    Duration uploadInterval,
    Duration snapshotInterval,
    long snapshotLogBytes,
    Duration retention,
    int bufferBytes) {
  /** Uploads each second, takes a snapshot after 1 to 24 hours or 256 MiB, retains 7 days, and buffers 16 MiB. */
  public static final ArchiverConfig DEFAULT =
      new ArchiverConfig(
          Duration.ofSeconds(1), Duration.ofHours(1), 256 << 20, Duration.ofDays(7), 16 << 20);

  static final int UPLOADS_PER_PROOF = 60;

  public ArchiverConfig {
    if (uploadInterval.toMillis() <= 0
        || snapshotInterval.toMillis() <= 0
        || snapshotLogBytes <= 0
        || retention.toMillis() <= 0
        || bufferBytes <= 0) {
      throw new InvalidConfigException("the archiver's times and sizes must be positive");
    }
  }

  public ArchiverConfig withRetention(Duration value) {
    return new ArchiverConfig(
        uploadInterval, snapshotInterval, snapshotLogBytes, value, bufferBytes);
  }

  /**
   * Returns the time between the leader's checks that the archive can be restored: 60 upload intervals or one snapshot interval,
   * whichever is shorter.
   */
  public Duration proofInterval() {
    return Collections.min(
        List.of(uploadInterval.multipliedBy(UPLOADS_PER_PROOF), snapshotInterval));
  }

  /**
   * Returns how old the leader's last confirmation that the archive is restorable may get before the archiver reports an error:
   * two minutes by default.
   */
  public Duration proofAgeMax() {
    return uploadInterval.multipliedBy(2 * UPLOADS_PER_PROOF);
  }

  int objectBytes() {
    return Math.min(bufferBytes / 8 + 1, ObjectStore.BYTES_MAX / 8);
  }
}
