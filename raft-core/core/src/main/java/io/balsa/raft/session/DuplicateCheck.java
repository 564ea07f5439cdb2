package io.balsa.raft.session;

/** The session table's decision whether a command must be applied. */
sealed interface DuplicateCheck {
  DuplicateCheck APPLY = Decision.APPLY;
  DuplicateCheck ACKNOWLEDGED = Decision.ACKNOWLEDGED;
  DuplicateCheck RESULT_EVICTED = Decision.RESULT_EVICTED;
  DuplicateCheck TOO_MANY = Decision.TOO_MANY;
  DuplicateCheck EXPIRED = Decision.EXPIRED;

  /** The command was already applied or refused, with this outcome. */
  record Applied(CommandOutcome outcome) implements DuplicateCheck {}

  /** The decisions without a stored outcome. */
  enum Decision implements DuplicateCheck {
    /** The command is new and must be applied. */
    APPLY,
    /** The command was applied, and the client has acknowledged its result. */
    ACKNOWLEDGED,
    /** The command was applied, but its result was evicted. */
    RESULT_EVICTED,
    /** The command wasn't applied, because the client has too many unacknowledged commands. */
    TOO_MANY,
    /** The session doesn't exist. */
    EXPIRED
  }
}
