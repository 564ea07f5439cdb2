package io.balsa.raft.server.host;

import io.balsa.raft.model.Membership;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.stored.Damage;
import java.util.Optional;

/**
 * What a host is doing with its replica of one group. {@link ReplicaLife} lists the transitions.
 *
 * <pre>
 *   Closed ─► Preparing ─► Opening ─► Open ─► Closing ─► Closed ─► Deleting ─► Closed
 *     │ ▲                   │  │      │ │ ▲                 ▲          │
 *     ▼ │                   │  │      │ ▼ │                 │          ▼
 *   Inspecting, Building    │  │      │ Recovering          └─────── Failed
 *                           │  └──────┴─► Damaged ─► (Closing, Deleting)
 *                           └─► Failed
 * </pre>
 */
sealed interface ReplicaState {
  /** Returns the replica if it is open, although it may have stopped. */
  default Optional<Replica> opened() {
    return switch (this) {
      case Open(Replica replica) -> Optional.of(replica);
      case Closing closing -> Optional.of(closing.replica());
      case Recovering recovering -> Optional.of(recovering.replica());
      case Damaged damaged -> damaged.replica();
      case Closed _, Building _, Preparing _, Opening _, Inspecting _, Deleting _, Failed _ ->
          Optional.empty();
    };
  }

  /** Returns why the replica can't be opened; empty if it is open, or nothing prevents that. */
  default Optional<String> whyClosed() {
    return switch (this) {
      case Failed(Failure failure) -> Optional.of(failure.reason());
      case Damaged damaged when damaged.replica().isEmpty() -> Optional.of(damaged.damage().text());
      default -> Optional.empty();
    };
  }

  /** Classifies the failure of a replica that has stopped, or can't be opened. */
  default Cause causeOfFailure() {
    return switch (this) {
      case Damaged(_, _, Repair.Refused _) -> Cause.DISK_FAILING;
      case Damaged _ -> Cause.REPLICA_DAMAGED;
      case Failed(Failure failure) when failure.kind() == Failure.Kind.RESTORE ->
          Cause.RESTORE_FAILED;
      default -> Cause.REPLICA_STOPPED;
    };
  }

  /** A state with one background task, which owns the replica's files and its part of the stores. */
  sealed interface Busy extends ReplicaState {}

  /**
   * The replica is only on the disk, or doesn't exist.
   *
   * @param committed its committed entries, if they were inspected
   */
  record Closed(Optional<History> committed) implements ReplicaState {
    static final Closed UNINSPECTED = new Closed(Optional.empty());
  }

  /** The first voter of a new group gets its data from an archive or an import. */
  record Preparing(Membership initial) implements Busy {}

  /** A restore fills the stores of a group that hasn't started, perhaps beside a running group of the same name. */
  record Building() implements Busy {}

  record Opening() implements Busy {}

  /** The replica runs, or a failure of its state machine has stopped it. */
  record Open(Replica replica) implements ReplicaState {}

  /** @param next the request that continues once the replica is closed */
  record Closing(Replica replica, Optional<ReplicaEvent> next) implements Busy {}

  /**
   * The replica is closed, changed and opened again. It stays in the host's reports, so that the administrator doesn't recover
   * another one instead.
   *
   * @param isDeleted whether its group was deleted meanwhile
   */
  record Recovering(Replica replica, boolean isDeleted) implements Busy {}

  /** The history of a deleted group's replica is read. */
  record Inspecting() implements Busy {}

  record Deleting() implements Busy {}

  /** The replica is closed, and the host doesn't try to open it. */
  record Failed(Failure failure) implements ReplicaState {}

  /**
   * The replica waits for its repair.
   *
   * @param replica empty if the damage has kept it from opening
   */
  record Damaged(Damage damage, Optional<Replica> replica, Repair repair) implements ReplicaState {}

  /** How far the repair of a damaged replica has come. */
  sealed interface Repair {
    record Due() implements Repair {}

    /** The group has yet to confirm a quorum without the replica. */
    record Probing() implements Repair {}

    record Refused(String reason) implements Repair {}
  }

  /** @param reason describes it to the operator */
  record Failure(Kind kind, String reason) {
    enum Kind {
      /** Stays until the group is deleted or moved away, or the host restarts. */
      LASTING,
      /** Like {@link #LASTING}, for a restore from the archive. */
      RESTORE,
      ARCHIVE_UNAVAILABLE,
      OUT_OF_MEMORY,
      /** The replica can't be deleted, because the copy that must be kept has failed. */
      NO_COPY
    }
  }
}
