package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** The events that a batch of runs should reach. A counter of zero means that no run has reached the event. */
@Internal
public enum Coverage {
  CRASH,
  CRASH_WHILE_WRITING,
  CRASH_KEEPS_UNSYNCED,
  CRASH_LOSES_TAIL,
  CRASH_TEARS_WRITE,
  RESTART,
  RECOVERY_FROM_SNAPSHOT_ONLY,
  DISK_LOST,
  DEMOTED_VOTER_LOST_DISK,
  DISK_LOST_BEFORE_LAST_START,

  DISK_LOST_NODE_READMITTED,
  /** A node with a blank disk took part in the first election although it hadn't reached all initial voters. */
  STARTED_BY_MAJORITY,
  /** An initial voter was started after the first election, and a leader admitted it as a learner. */
  LATE_VOTER_ADMITTED,
  CRASH_LOOP,
  GRACEFUL_STOP,
  PAUSE,
  STROBE,
  LANE_STALL,
  SPLIT,
  ISOLATED,
  ONE_WAY_CUT,
  BRIDGE,
  CHAIN,
  STAR,
  RING,
  LEADER_WITH_MINORITY,
  PAIR_CUT,
  RANDOM_GRAPH,
  DROP,
  LOSS_BURST,
  DUPLICATE,
  REORDERED,
  LONG_DELAY,
  SLOW_LINK,
  BACKLOG_LOST,
  REPLAY,
  REPLAY_FROM_EARLIER_INCARNATION,
  DELIVERED_TO_NEXT_INCARNATION,
  READ_RESPONSE_REPLAYED,
  /** A forwarded proposal was delivered a second time, possibly to a node that was no longer the leader. */
  PROPOSAL_REPLAYED,
  HALF_OPEN,

  FLAP,
  RESET,
  /** A message was encoded, which happens only in runs with a {@link WireCodec}. */
  WIRE_CODEC,
  /** A damaged frame was rejected, which happens only in runs with a {@link WireCodec}. */
  FRAME_REFUSED,
  DISK_STALL,
  TRANSFER_DUE_TO_SLOW_DISK,
  DISK_SLOW,
  DISK_FULL,
  STOPPED_BY_DISK_ERROR,
  DRIFT,
  FAST_CLOCK,
  CLOCK_JUMP,
  ISOLATED_LEADER_REPLACED,
  TRANSFER,
  TRANSFER_ENDED_IN_ELECTION,
  TRANSFER_TO_STOPPED_NODE,
  TRANSFER_TO_SELF,
  TRANSFER_TO_LEARNER,
  TRANSFER_STORM,
  ELECTION_STORM,
  CHANGE_ACCEPTED,
  CHANGE_REJECTED,
  CHANGE_ROLLED_BACK,
  JOINT_LEFT_BY_ANOTHER_LEADER,
  LEADER_REMOVED,
  LEARNER_PROMOTED,
  LEARNER_PROMOTED_AUTOMATICALLY,
  VOTER_DEMOTED,
  MEMBER_READDED,
  REMOVAL_DETECTED,
  /** A node that had detected its removal was added again. */
  REMOVED_NODE_RETURNED,
  TRUE_HINT,
  FALSE_HINT,
  QUIESCED,
  WOKEN_BY_PROPOSAL,
  WOKEN_BY_READ,
  WOKEN_BY_ELECTION,
  WOKEN_BY_SILENT_HOST,
  WOKEN_BY_DEAD_HOST,
  WOKEN_BY_RESTART_OR_CLOSE,
  SNAPSHOT_TAKEN,
  SNAPSHOT_SENT,
  SNAPSHOT_FAILED,
  SNAPSHOT_CUT,
  /** A transfer has copied a chunk from a partial snapshot. */
  SNAPSHOT_RESUMED,
  SNAPSHOTS_AT_ONCE,
  /** A snapshot from a leader arrived after that leader's term had ended. */
  SNAPSHOT_OUTLIVED_LEADER,
  SNAPSHOT_INSTALLED,
  /** Entries were read from the disk, because they were no longer cached. */
  LOG_READ,
  /** A read of the log from the disk returned nothing, because the entries had been compacted or truncated meanwhile. */
  LOG_READ_TOO_LATE,
  LEADER,
  WRITE_COMMITTED,
  WRITE_REJECTED,
  WRITE_UNKNOWN,
  /** A leader accepted a proposal, but its response arrived after that leader's term had ended. */
  WRITE_ACCEPTED_LATE,
  WRITE_REFUSED_LATE,
  READ_SERVED,
  READ_BY_LEASE,
  LEADER_RESET,
  FOLLOWERS_RESTARTED,
  DELAYED_RESPONSES,
  DRIFTED_APART,
  LEADER_KEEPS_MINORITY,
  CONCURRENT_LEADERS,
  TRANSFER_AND_CUT,
  READ_FAILED,
  /** A leader handed over to a voter with a higher election priority. */
  TRANSFER_TO_HIGHER_PRIORITY,
  /** An entry was committed although fewer than a majority of the voters store its command. */
  COMMITTED_BY_WITNESS,
  ALL_DISKS_SLOW,
  ONLY_LEADER_SLOW,
  LEADER_FAR,
  PINNED_LEADER_FAR,
  FOLLOWERS_LATE,
  OVERLOADED,
  ENDPOINT_CHANGED,
  COMMAND_REFUSED,
  SESSION_APPLIED,
  SESSION_DUPLICATE_SUPPRESSED,
  SESSION_RESULT_EVICTED,
  SESSION_EXPIRED;

  /** The events that only the workload with sessions can reach. */
  static final Set<Coverage> WITH_SESSIONS =
      Collections.unmodifiableSet(EnumSet.range(SESSION_APPLIED, SESSION_EXPIRED));
}
