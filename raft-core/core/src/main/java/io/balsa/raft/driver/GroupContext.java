package io.balsa.raft.driver;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.StateMachine;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The shared components of one group.
 *
 * @param applyQueue runs all calls of the state machine
 * @param skipped the commands that this group must not apply
 * @param failStop stops the group after its state machine has failed
 * @param inbox passes inputs to the group's core through the event loop; thread-safe
 */
record GroupContext<R>(
    GroupId group,
    StateMachine<R> stateMachine,
    HostContext host,
    LogView log,
    ProposalTable<R> proposals,
    PendingMembershipChanges changes,
    ReadTable reads,
    GroupSnapshots snapshots,
    ApplyQueue applyQueue,
    GroupExecutors executors,
    GroupMetrics metrics,
    Set<EntryId> skipped,
    FatalErrorHandler failStop,
    Consumer<Input> inbox) {

  /** Stops the host after a failure of its snapshot store. A damaged snapshot stops only its group. */
  void onSnapshotStoreFailure(String problem, Throwable cause) {
    boolean isDamage = DataCorruptionException.findIn(cause).isPresent();
    (isDamage ? failStop : host.failStop()).fail(name() + ": " + problem, cause);
  }

  /** Returns the group's name for messages. */
  String name() {
    return host.names().of(group);
  }

  boolean isWitness() {
    return stateMachine instanceof WitnessState;
  }
}
