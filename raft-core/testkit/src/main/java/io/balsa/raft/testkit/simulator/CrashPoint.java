package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import java.util.Arrays;
import java.util.List;

/**
 * The points between the driver and its core, stores, transport and state machine at which a node can crash. Most
 * constants name the last step before the crash or the first step that it prevents. Nodes also crash between any two tasks,
 * and before any change of a file.
 */
@Internal
public enum CrashPoint {
  // Crash points in the event loop.
  INPUT_RECEIVED,
  STEPPED_NOT_WRITTEN,
  WRITE_SUBMITTED,
  MESSAGES_PARTLY_SENT,
  MESSAGES_SENT,

  // Submitted batches, by their contents. None of this data is durable yet.
  HARD_STATE_SUBMITTED,
  TRUNCATION_SUBMITTED,
  RESET_SUBMITTED,
  COMPACTION_SUBMITTED,
  MEMBERSHIP_SUBMITTED,

  // Crash points around the disk.
  FLUSH_DONE,

  HARD_STATE_DURABLE,
  TRUNCATION_DURABLE,
  RESET_DURABLE,
  COMPACTION_DONE,
  MEMBERSHIP_DURABLE,
  ACKNOWLEDGEMENT_SENT,
  DURABLE_REPORTED,

  // Changes of the core's state.
  ELECTION_STARTED,
  ELECTION_WON,
  STEPPED_DOWN,
  VOTE_SENT,
  COMMIT_ADVANCED,
  TIMEOUT_NOW_SENT,

  // Crash points in the applier.
  APPLY_BEGINS,
  PARTLY_APPLIED,
  APPLIED_NOT_REPORTED,
  APPLIED_REPORTED,

  // The node's own snapshots.
  SNAPSHOT_CAPTURED,
  SNAPSHOT_STORED_NOT_REPORTED,
  SNAPSHOT_REPORTED,

  // Snapshots sent to and received from peers.
  SNAPSHOT_PARTLY_SENT,
  SNAPSHOT_SENT,
  SNAPSHOT_ARRIVED,
  RECEIVED_STORED_NOT_REPORTED,
  RECEIVED_REPORTED,
  INSTALL_BEGINS,
  INSTALLED_NOT_REPORTED,

  // Crash points during recovery.
  RECOVERY_BEGINS(Cause.RECOVERY),
  RECOVERY_LOG_READ(Cause.RECOVERY),
  RECOVERY_SNAPSHOT_RESTORED(Cause.RECOVERY),
  RECOVERY_ENDS(Cause.RECOVERY),

  // An error after which the node stops itself (fail-stop).
  STATE_MACHINE_THROWS(Cause.STATE_MACHINE);

  /** The reasons for a crash. */
  enum Cause {
    KILLED,
    /** The process is killed during recovery. */
    RECOVERY,
    STATE_MACHINE
  }

  private final Cause cause;

  CrashPoint() {
    this(Cause.KILLED);
  }

  CrashPoint(Cause cause) {
    this.cause = cause;
  }

  static List<CrashPoint> of(Cause cause) {
    return Arrays.stream(values()).filter(point -> point.cause == cause).toList();
  }
}
