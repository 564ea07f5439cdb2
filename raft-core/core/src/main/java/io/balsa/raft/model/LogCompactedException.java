package io.balsa.raft.model;

/**
 * Reports that a node's log no longer contains an entry, because a snapshot replaced it. To continue, read the state,
 * and then the log after the last entry that this state contains.
 */
public final class LogCompactedException extends RaftException {
  private static final long serialVersionUID = 1L;

  private final long firstIndex;

  public LogCompactedException(long index, long firstIndex) {
    super(
        "the log no longer contains the entry %d, because it starts at %d. Read the state instead, and continue after the last entry that it contains"
            .formatted(index, firstIndex));
    this.firstIndex = firstIndex;
  }

  /** Returns the index of the first entry that the log still contains. */
  public long firstIndex() {
    return firstIndex;
  }
}
