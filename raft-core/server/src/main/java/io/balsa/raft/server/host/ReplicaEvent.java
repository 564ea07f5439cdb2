package io.balsa.raft.server.host;

import io.balsa.raft.model.Membership;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Optional;

/** The inputs of a {@link ReplicaLife}. */
sealed interface ReplicaEvent {
  /** What the host wants, or has seen. It repeats that in each round, so a state that can't act on it ignores it. */
  sealed interface Request extends ReplicaEvent {}

  /**
   * Opens the replica. One that is open is closed first.
   *
   * @param initial the membership with which it bootstraps its group, if any
   */
  record Open(String name, Membership initial, Optional<Preparation> preparation)
      implements Request {
    Open(String name, Membership initial) {
      this(name, initial, Optional.empty());
    }
  }

  /** Fills the stores of a closed replica, which stays closed. */
  record Build(Preparation preparation) implements Request {}

  /** Closes the replica, and keeps its data. */
  record Close() implements Request {}

  /** Closes the replica, and keeps a restart from opening it. */
  record GroupDeleted() implements Request {}

  /** Reads the history of a closed replica. */
  record Inspect() implements Request {}

  record Delete(Disposal disposal) implements Request {}

  /** The end of the pause after this failure. */
  record Retry(Failure failure) implements Request {}

  /** The open replica has stopped with damage. */
  record DamageSeen(Damage damage) implements Request {}

  /** Stops a running replica for good. The next attempt to open it finds it damaged, which begins its repair. */
  record GiveUp(Damage damage) implements ReplicaEvent {}

  /** @param change rewrites the log of the closed replica */
  record Recover(Runnable change) implements ReplicaEvent {}

  record RepairAllowed() implements ReplicaEvent {}

  record RepairRefused(String reason) implements ReplicaEvent {}

  record QuorumConfirmed() implements ReplicaEvent {}

  /** The end of a background task. */
  sealed interface Result extends ReplicaEvent {}

  record Prepared() implements Result {}

  /** @param start starts the replica on the agent's lane */
  record Loaded(Replica replica, Runnable start) implements Result {}

  /** @param damage what the replica has found before it stopped */
  record Stopped(boolean hadCaughtUp, Optional<Damage> damage) implements Result {}

  record Inspected(History committed) implements Result {}

  record Deleted() implements Result {}

  /** The log of a replica that was to be deleted shows that its group has added it again. */
  record StillNeeded() implements Result {}

  /** Also reports an open replica that couldn't start, or has run out of memory. */
  record Failed(Failure failure) implements Result {}

  record DamageFound(Damage damage) implements Result {}

  /** The task has ended without a result, for example on a full disk. A later round repeats it. */
  record Aborted() implements Result {}

  /**
   * Writes the first log and snapshot of a replica.
   *
   * @param work blocks
   */
  record Preparation(ReplicaTasks.Kind kind, Runnable work) {}

  /** Why a replica is deleted. {@link ReplicaDeletions} derives from it whether a copy is kept. */
  sealed interface Disposal {
    /** @param wasOpen whether to open the replica again if it is {@link StillNeeded} */
    record MovedAway(GroupRecord group, boolean wasOpen) implements Disposal {}

    record Purged(GroupRecord group) implements Disposal {}

    /** A recovery has replaced the replica's history. */
    record Superseded(GroupRecord group) implements Disposal {}

    /** The metadata has lost the group, and the replica seems to have received nothing. */
    record Forgotten() implements Disposal {}

    /** The group has confirmed a quorum without the damaged replica. */
    record Repaired(Damage damage) implements Disposal {}
  }
}
