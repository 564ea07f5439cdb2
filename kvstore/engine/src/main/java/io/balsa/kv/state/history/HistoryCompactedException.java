package io.balsa.kv.state.history;

/** Thrown if requested history is compacted. The reader must start again with a new range request. */
public final class HistoryCompactedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final long compactedRevision;

  public HistoryCompactedException(long fromRevision, long compactedRevision) {
    super(
        "can't read history from revision "
            + fromRevision
            + ": compacted at revision "
            + compactedRevision,
        null,
        false,
        false);
    this.compactedRevision = compactedRevision;
  }

  /** The oldest revision with readable history. */
  public long compactedRevision() {
    return compactedRevision;
  }
}
