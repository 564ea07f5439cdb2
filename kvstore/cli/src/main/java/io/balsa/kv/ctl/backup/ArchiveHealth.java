package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Judges whether an archive is up to date, by the age of its last proof: the leader's periodic record that the archive can
 * restore all writes so far. Stateless; the methods block.
 */
public final class ArchiveHealth {
  private static final Duration AGE_MAX = ArchiverConfig.DEFAULT.proofAgeMax();

  private ArchiveHealth() {}

  /**
   * Returns the time since a leader last confirmed that this archived history is restorable, by this machine's clock; empty if
   * none has.
   */
  static Optional<Duration> proofAge(TimelineHead head) {
    return head.provenMillis() == 0
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(System.currentTimeMillis() - head.provenMillis()));
  }

  /** Returns why a restore of this archived history may lack recent changes; empty if it is up to date. */
  public static Optional<String> complaint(TimelineReader timeline) throws IOException {
    Optional<String> move = ArchivedRevisions.describeMove(timeline);
    if (move.isPresent()) {
      return move;
    }
    TimelineHead head;
    try {
      head = timeline.head();
    } catch (ArchiveException e) {
      return Optional.ofNullable(e.getMessage());
    }
    Duration age =
        proofAge(head).orElse(Duration.ofMillis(System.currentTimeMillis() - head.startMillis()));
    if (age.abs().compareTo(AGE_MAX) <= 0) {
      return Optional.empty();
    }
    String last =
        head.provenMillis() == 0
            ? "has never been proven"
            : "was last proven at %s, %d s ago"
                .formatted(Instant.ofEpochMilli(head.provenMillis()), age.toSeconds());
    return Optional.of(
        ("timeline %s %s, so later changes may be missing. Its cluster has stopped, fails to archive, or uses another"
                + " location, or a clock is wrong")
            .formatted(timeline.id(), last));
  }
}
