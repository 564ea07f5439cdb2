package io.balsa.kv.state.rows;

import io.balsa.kv.proto.command.StandbyPosition;
import java.util.Optional;

/**
 * Marks a restored state whose new history hasn't begun. It is stored as the position of a standby that follows nothing, so the state
 * refuses writes until the command that promotes a standby raises its revision. Immutable.
 *
 * @param highestRevision the highest revision that the restore knew
 * @param awaitedMembers how many members must have started before the history begins
 * @param isReplacement whether the new members take the place of the old cluster's, which a rehearsal's don't
 */
public record PendingHistory(long highestRevision, int awaitedMembers, boolean isReplacement) {
  // The ids of real timelines are hexadecimal.
  private static final String RESTORED = "restored";
  private static final String REPLACED = "replaced";

  /** Returns the mark in this row; empty for the position of a real standby. */
  public static Optional<PendingHistory> of(StandbyPosition row) {
    boolean isReplacement = row.getTimeline().equals(REPLACED);
    return isReplacement || row.getTimeline().equals(RESTORED)
        ? Optional.of(new PendingHistory(row.getSafeBump(), (int) row.getIndex(), isReplacement))
        : Optional.empty();
  }

  public StandbyPosition toRow() {
    return StandbyPosition.newBuilder()
        .setTimeline(isReplacement ? REPLACED : RESTORED)
        .setIndex(awaitedMembers)
        .setSafeBump(highestRevision)
        .build();
  }
}
