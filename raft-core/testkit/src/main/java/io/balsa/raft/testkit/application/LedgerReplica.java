package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A replica of a {@link Ledger}, whose clients write and read. */
final class LedgerReplica extends Replica<Long> implements ReplicaState {
  final LedgerHistory history;
  private final boolean isDurable;
  private final boolean upgrades;

  /** The version of the state machine, which grows with each start. */
  int version;

  Ledger.State flushed = Ledger.State.EMPTY;
  private long appliedIndexMax;
  private @Nullable Ledger ledger;
  private @Nullable NodeProbe probe;

  LedgerReplica(Group group, NodeId id, LedgerHistory history) {
    super(group, id);
    this.history = history;
    this.upgrades = group.keepsMembers();
    this.isDurable = stage.oneIn(2);
  }

  private Ledger ledger() {
    return Objects.requireNonNull(ledger);
  }

  private NodeProbe probe() {
    return Objects.requireNonNull(probe);
  }

  @Override
  StateMachine<Long> recover() {
    version += upgrades ? 1 : 0;
    ledger = isDurable ? new Ledger.Durable(this) : new Ledger(this, Ledger.State.EMPTY);
    // The recovered state can be ahead of the recorded maximum, because a flush may have included a
    // part of a batch that never ended.
    appliedIndexMax = Math.max(appliedIndexMax, appliedIndex());
    return ledger;
  }

  @Override
  void start() {
    probe = new NodeProbe(stage, application().process, node(), this);
    application().add(probe);
    work(); // A node must reject calls before its start.
    node().start();
    readLocally();
  }

  @Override
  Calls calls() {
    return probe().calls();
  }

  @Override
  void work() {
    long floor = history.floor();
    if (upgrades && stage.oneIn(20)) {
      calls()
          .add(
              "finalizeUpgrade",
              node().finalizeUpgrade(),
              NodeStoppedException.class,
              outcome -> {});
    }
    if (stage.oneIn(4)) {
      calls()
          .addRead(
              "readBarrier", node().readBarrier(), index -> history.onSeen(this, floor, index));
      return;
    }
    for (int i = stage.oneIn(4) ? 6 : 1; i > 0; i--) {
      Bytes command =
          history.newCommand(
              stage.oneIn(500) ? stage.config.commandBytesMax() + 1 : stage.random.nextInt(8, 50));
      calls()
          .addProposal(
              "propose",
              node().propose(command),
              outcome -> history.onOutcome(this, command, floor, outcome));
    }
  }

  void readLocally() {
    probe().readLocally();
  }

  /** Checks the replica's state against the group's history. Called after a whole batch is applied or a snapshot is restored. */
  void onApplied(Ledger.State state) {
    history.checkState(this, state.applied().index(), state.hash());
    appliedIndexMax = Math.max(appliedIndexMax, state.applied().index());
  }

  @Override
  void deleteState() {
    flushed = Ledger.State.EMPTY;
  }

  @Override
  void onClosed() {
    probe().checkClosed();
    ledger().close();
  }

  @Override
  long blockedNanos() {
    return ledger().blockedNanos();
  }

  @Override
  Optional<String> unsettled() {
    return appliedIndex() < history.floor()
        ? Optional.of(this + " lacks an acknowledged command")
        : Optional.empty();
  }

  @Override
  public long appliedIndex() {
    return ledger().state.applied().index();
  }

  @Override
  public long appliedIndexMax() {
    return appliedIndexMax;
  }

  @Override
  public List<Entry> commands(long fromIndex, long toIndex) {
    return history.commands(fromIndex, toIndex);
  }
}
