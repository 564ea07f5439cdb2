package io.balsa.raft.archive;

import java.io.IOException;

/** Reports that a group must not write its timeline to this archive. Only an operator can change that. */
final class RefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Whether the timeline contains entries of another log, so that this group can never continue it. */
  final boolean hasDiverged;

  RefusedException(String reason) {
    this(reason, false);
  }

  RefusedException(String reason, boolean hasDiverged) {
    super(reason);
    this.hasDiverged = hasDiverged;
  }
}
