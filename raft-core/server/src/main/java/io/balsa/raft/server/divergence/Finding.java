package io.balsa.raft.server.divergence;

/**
 * How a replica has diverged from its group. It is stored with the replica, because a replay without a leader may not reach the log
 * entry that revealed the divergence.
 *
 * @param text for people. It may be shortened or lost, because only the kind decides what happens
 */
public record Finding(Kind kind, String text) {
  /** What has differed, and whether the replica had agreed with its group since its start. The order is stored. */
  public enum Kind {
    RESULTS_AT_START,
    STATE_AT_START,
    RESULTS_IN_SERVICE,
    STATE_IN_SERVICE;

    static Kind of(boolean isInResults, boolean isAtStart) {
      if (isAtStart) {
        return isInResults ? RESULTS_AT_START : STATE_AT_START;
      }
      return isInResults ? RESULTS_IN_SERVICE : STATE_IN_SERVICE;
    }

    boolean isAtStart() {
      return this == RESULTS_AT_START || this == STATE_AT_START;
    }

    boolean isInResults() {
      return this == RESULTS_AT_START || this == RESULTS_IN_SERVICE;
    }
  }

  /**
   * Classifies the content of a file {@code diverged/ID}, which has only the text. For the migration of such directories.
   *
   * @param text empty if a full disk had room only for the flag. The start is then blamed, so that a rolling upgrade halts
   */
  public static Finding ofMarkerFile(String text) {
    if (text.isEmpty()) {
      return new Finding(
          Kind.STATE_AT_START,
          "at its start, it was already in quarantine, so this replica serves no clients. The disk was too full to store the reason:"
              + " look for \"has diverged\" in the host's log before this start");
    }
    return new Finding(
        Kind.of(text.contains(" has computed other results "), text.startsWith("at its start, ")),
        text);
  }
}
