package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks that the driver passes exactly the committed commands to a state machine, and passes the applier's crash points. */
final class ObservedMachine<S extends StateMachine<?>> implements StateMachine<Object> {
  private final Incarnation life;
  private final Simulation<?> simulation;
  private final NodeId node;
  private final S state;
  private final Optional<StateComparison> comparison;
  private EntryId applied = EntryId.ZERO;

  ObservedMachine(Incarnation life, S state) {
    this.life = life;
    this.simulation = life.simulation();
    this.node = life.node().id();
    this.state = state;
    this.comparison = simulation.stateComparison();
    comparison.ifPresent(states -> states.onStarted(node));
  }

  S state() {
    return state;
  }

  long appliedIndex() {
    return applied.index();
  }

  @Override
  public Object apply(EntryId id, Bytes command) {
    throw new AssertionError("the driver calls applyAll");
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<Object> results) {
    life.pass(CrashPoint.APPLY_BEGINS);
    life.pass(CrashPoint.STATE_MACHINE_THROWS);
    life.process().charge(simulation.swarm().applyNanos);
    life.observe(() -> applyChecked(commands, through, results));
    life.pass(CrashPoint.APPLIED_NOT_REPORTED);
  }

  private void applyChecked(List<Entry> commands, EntryId through, Results<Object> results) {
    comparison.ifPresent(states -> states.onResumed(node, applied, state));
    List<Entry> expected = new ArrayList<>();
    while (applied.index() < through.index()) {
      Entry entry = simulation.invariants().committed().entry(applied.index() + 1);
      Object result = EntryResult.apply(state, entry, node.value());
      applied = entry.id();
      comparison.ifPresent(states -> states.onApplied(node, entry, state));
      if (entry.kind() == Entry.Kind.COMMAND) {
        expected.add(entry);
        if (result instanceof EntryResult.Refused refused) {
          results.refuse(refused.reason());
        } else {
          results.add(result);
        }
      }
      life.pass(CrashPoint.PARTLY_APPLIED);
    }
    if (!commands.equals(expected) || !through.equals(applied)) {
      throw new PropertyViolation(
          "StateMachineSafety", node + " applies " + commands + " instead of " + expected);
    }
  }

  @Override
  public Snapshot capture() {
    // The snapshot is written while further entries are applied.
    life.process().stall("balsa-snapshot", 10 * simulation.swarm().writeNanos);
    SnapshotMeta meta = new SnapshotMeta(applied, SnapshotMeta.NONE.membership());
    Snapshot captured = state.capture();
    return new Snapshot() {
      @Override
      public void writeTo(DataOutputStream sink) throws IOException {
        byte[] written = States.write(captured);
        life.observe(() -> comparison.ifPresent(states -> states.onWritten(node, meta, written)));
        simulation.history().captured(node, meta.index(), written);
        sink.write(written);
      }

      @Override
      public void close() {
        captured.close();
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    life.pass(CrashPoint.INSTALL_BEGINS);
    byte[] bytes = snapshot.readAllBytes();
    simulation.history().captured(node, meta.index(), bytes);
    States.restore(state, meta, bytes);
    applied = meta.last();
    life.observe(() -> comparison.ifPresent(states -> states.onRestored(node, meta, state)));
    life.pass(
        life.node().isRunning()
            ? CrashPoint.INSTALLED_NOT_REPORTED
            : CrashPoint.RECOVERY_SNAPSHOT_RESTORED);
  }
}
