package io.balsa.raft.archive;

import java.io.IOException;

/** Reports that a group must not write its timeline to this archive. Only an operator can change that. */
final class RefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  final Remedy remedy;

  enum Remedy {
    DECISION,
    /** The timeline contains entries of another log, so this group can never continue it. */
    NEW_TIMELINE,
    OTHER_LOCATION
  }

  RefusedException(String reason) {
    this(reason, Remedy.DECISION);
  }

  RefusedException(String reason, Remedy remedy) {
    super(reason);
    this.remedy = remedy;
  }
}
