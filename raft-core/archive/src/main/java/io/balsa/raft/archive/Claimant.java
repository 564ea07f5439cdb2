package io.balsa.raft.archive;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims the ownership of the archive for this cluster's {@link Timeline} (its archived log), and checks that the cluster may go
 * on uploading. Used by one thread at a time. Blocks.
 */
final class Claimant {
  private static final Logger logger = LoggerFactory.getLogger(Claimant.class);

  /**
   * How long no other cluster may write to the archive before this cluster becomes its owner, in upload intervals. It spans more
   * than two of the heartbeats that a running cluster writes there.
   */
  private static final int SILENT_UPLOADS = 5 * ArchiverConfig.UPLOADS_PER_PROOF / 2;

  private final UploadSession session;
  private final String id;

  /** When this upload session began to wait for the ownership of the archive; see {@link #SILENT_UPLOADS}. */
  private OptionalLong waitingSince = OptionalLong.empty();

  Claimant(UploadSession session) {
    this.session = session;
    this.id = session.timeline.id();
  }

  /** Makes this cluster's {@link Timeline} (its archived log) the archive's owner. Clusters with other timelines stop uploading. */
  void takeOver(Ownership now) throws IOException {
    put(now, Claim.Kind.ORDERED);
    logger.info("archive: timeline {} has taken over, as requested", id);
  }

  /**
   * Writes a {@link Claim} to the archive's ownership if this cluster's timeline has none, or if its pending claim has waited
   * long enough. Returns the description of an ownership conflict, if there is one. Only an operator can resolve such a conflict,
   * but uploading continues.
   *
   * @throws RefusedException if the timeline must not be written
   */
  Optional<String> check(Ownership now) throws IOException {
    Ownership.Role role = now.role(id);
    String owner = now.owners().stream().map(Claim::timeline).findFirst().orElse("none");
    if (role == Ownership.Role.UNKNOWN) {
      boolean isAlone =
          now.beatsExcept(id).isEmpty()
              || (session.archiver.hasMode(Archiver.Mode.SUCCEED) && !now.timelines().contains(id));
      put(now, isAlone ? Claim.Kind.PRESUMED : Claim.Kind.PENDING);
      waitingSince = OptionalLong.of(session.node.runtime().nanoTime());
      if (!isAlone) {
        logger.info("archive: timeline {} will take over if timeline {} stays silent", id, owner);
      }
    } else if (role == Ownership.Role.CANDIDATE) {
      presumeIfDue(now);
    } else if (role == Ownership.Role.OWNER) {
      return now.conflict();
    } else if (role == Ownership.Role.REHEARSAL) {
      throw new RefusedException(
          "another cluster was alive after this one began, and timeline %s owns the archive. A rehearsal needs no action"
              .formatted(owner));
    } else if (now.isFenced(now.claimOf(id).orElseThrow())) {
      throw new RefusedException("an operator has given the archive to timeline " + owner);
    } else {
      return Optional.of("timeline " + owner + " has taken over while this cluster was silent");
    }
    return Optional.empty();
  }

  private void presumeIfDue(Ownership now) throws IOException {
    long nanos = session.node.runtime().nanoTime();
    waitingSince = OptionalLong.of(waitingSince.orElse(nanos));
    long silence = session.config.uploadInterval().toNanos() * SILENT_UPLOADS;
    if (nanos - waitingSince.getAsLong() >= silence) {
      put(now, Claim.Kind.PRESUMED);
      logger.info("archive: timeline {} has taken over, because all others are silent", id);
    }
  }

  private void put(Ownership now, Claim.Kind kind) throws IOException {
    session.putVerified(
        new Claim(now.epoch() + 1, kind, id).name(), ObjectCodec.encode(now.beatsExcept(id)));
  }
}
