package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.problem.Cause;

/** What the operator does about a problem in the status, the least harmful first. {@link Advice} carries it out. */
enum Remedy {
  WAIT,
  /** The problem describes deleted or archived data, and needs no remedy. */
  ACCEPT,
  FOREIGN,
  MOUNT,
  SEEDS,
  STOP_DUPLICATE,
  FETCH_DIRECTORY,
  RECORD_ENDPOINT,
  ADD_HOST,
  START,
  UPGRADE,
  RESTART,
  RESTART_TO_VOTE,
  FEWER_REPLICAS,
  FINISH_IMPORT,
  RESTORE,
  DELETE_GROUP,
  OTHER_DISK,
  KEEP_ONE_SIDE,
  EMPTY,
  RECOVER;

  static Remedy of(Cause cause) {
    return switch (cause) {
      case OTHER_CLUSTER -> FOREIGN;
      case VOLUME_MISSING -> MOUNT;
      case HOST_WITHOUT_CLUSTER,
          HOST_WITHOUT_METADATA,
          HOST_BEHIND,
          VOTERS_UNKNOWN,
          SEEDS_INCOMPLETE ->
          SEEDS;
      case EMPTY_DUPLICATE -> STOP_DUPLICATE;
      case LEADER_ELSEWHERE -> FETCH_DIRECTORY;
      case ENDPOINT_DIFFERS -> RECORD_ENDPOINT;
      case LEADER_IS_NO_HOST -> ADD_HOST;
      case HOST_DOWN, HOST_UNREACHABLE, HOST_WITHOUT_ENDPOINT, OTHER_HOST_ANSWERS -> START;
      case REPLICA_STOPPED, MOVE_REVERTED -> UPGRADE;
      case REPLICA_FENCED -> RESTART;
      case ROLLED_BACK -> RESTART_TO_VOTE;
      case LEAVING_WITHOUT_SUCCESSOR, PLACES_ON_REMOVED_HOSTS -> FEWER_REPLICAS;
      case IMPORT_AWAITED -> FINISH_IMPORT;
      case GROUP_DELETED, ARCHIVE_GAP, KEPT_FOR_REPLACEMENT, KEPT_UNARCHIVED -> ACCEPT;
      case GROUP_MISSING -> RESTORE;
      case RESTORE_FAILED -> DELETE_GROUP;
      case DISK_FAILING -> OTHER_DISK;
      case RECOVERIES_DIFFER -> KEEP_ONE_SIDE;
      case OTHER_RECOVERY, STRAY_HOST, HISTORY_CONFLICTS -> EMPTY;
      case NO_HOST_ANSWERS,
          CLUSTER_STARTING,
          METADATA_MISSING,
          RECOVERY_MISSED,
          NO_LEADER,
          VOTERS_DOWN,
          VOTERS_UNREACHABLE,
          MAJORITY_LOST ->
          RECOVER;
      default -> WAIT;
    };
  }
}
