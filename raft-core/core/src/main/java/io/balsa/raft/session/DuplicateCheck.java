package io.balsa.raft.session;

/** The session table's decision whether a command must be applied. */
sealed interface DuplicateCheck {
  DuplicateCheck APPLY = Decision.APPLY;
  DuplicateCheck SKIP = Decision.SKIP;
  DuplicateCheck OUT_OF_ORDER = Decision.OUT_OF_ORDER;
  DuplicateCheck TOO_MANY = Decision.TOO_MANY;
  DuplicateCheck EXPIRED = Decision.EXPIRED;

  /** The command was already applied or refused, with this outcome. */
  record Applied(CommandOutcome outcome) implements DuplicateCheck {}

  /** The decisions without a stored outcome. */
  enum Decision implements DuplicateCheck {
    /** The command is new and must be applied. */
    APPLY,
    /** The client has withdrawn the command, or has acknowledged its result. */
    SKIP,
    /** The previous command hasn't arrived. */
    OUT_OF_ORDER,
    /** The command wasn't applied, because the client has too many unacknowledged commands. */
    TOO_MANY,
    /** The session doesn't exist. */
    EXPIRED
  }
}
