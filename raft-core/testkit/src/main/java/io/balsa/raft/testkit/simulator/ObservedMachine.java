package io.balsa.raft.testkit.simulator;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;

/**
 * Checks that the driver passes exactly the committed commands to a state machine, and lets the node crash at the applier's
 * {@link CrashPoint}s.
 */
class ObservedMachine<S extends StateMachine<?>> implements StateMachine<Object>, RaftNode.Aware {
  private final Incarnation life;
  private final Simulation<S> simulation;
  private final Machines<S> machines;
  private final NodeId node;
  private final S state;
  private final Optional<StateComparison<S>> comparison;
  private final SplittableRandom random;
  private EntryId applied = EntryId.ZERO;

  ObservedMachine(Simulation<S> simulation, Incarnation life, S state) {
    this.life = life;
    this.simulation = simulation;
    this.machines = simulation.machines();
    this.node = life.node().id();
    this.state = state;
    this.comparison = simulation.stateComparison();
    this.random = simulation.world().random("state machine");
    comparison.ifPresent(states -> states.onStarted(node));
  }

  final S state() {
    return state;
  }

  final EntryId applied() {
    return applied;
  }

  /** Calls the code under test. An exception fails the run. */
  final <T> T call(String method, Callable<T> code) {
    life.process().checkAlive();
    try {
      return code.call();
    } catch (Exception | AssertionError e) {
      throw simulation.world().fail(new ApplicationFailure(node + " has failed in " + method, e));
    }
  }

  /** Called when a durable state machine has reported the last entry of its recovered state. */
  final void onRecovered(EntryId last) {
    applied = last;
    comparison.ifPresent(states -> states.onRecovered(node, last, state));
    simulation.history().captured(node, "recovered state", last.index(), machines.digest(state));
  }

  @Override
  public void validate(Bytes command) {
    state.validate(command);
    simulation.sessionExpiry().onProposed(command);
  }

  @Override
  public void onNodeCreated(RaftNode<?> created) {
    if (state instanceof RaftNode.Aware aware) {
      aware.onNodeCreated(created);
    }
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
    List<Entry> expected = life.node().states().commands(applied.index() + 1, through.index() + 1);
    if (!commands.equals(expected)
        || through.index() <= applied.index()
        || !committed(through.index()).id().equals(through)) {
      throw new PropertyViolation(
          "StateMachineSafety",
          "%s applies %s through %s after %s".formatted(node, commands, through, applied));
    }
    if (comparison.isEmpty()) {
      applyBatch(commands, through, results);
      return;
    }
    comparison.get().onResumed(node, applied, state);
    while (applied.index() < through.index()) {
      Entry entry = committed(applied.index() + 1);
      applyBatch(
          entry.kind() == Entry.Kind.COMMAND ? List.of(entry) : List.of(), entry.id(), results);
      comparison.get().onApplied(node, entry, state);
    }
  }

  private Entry committed(long index) {
    return simulation.invariants().committed().entry(index);
  }

  private void applyBatch(List<Entry> commands, EntryId through, Results<Object> results) {
    try {
      state.applyAll(commands, through, new CrashingResults<>(life, results));
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      life.process().checkAlive();
      throw locate(commands, through, e);
    }
    applied = through;
  }

  /** Finds the command in a batch that has caused the failure, by replaying the log one entry at a time. */
  private ApplicationFailure locate(List<Entry> commands, EntryId through, Throwable failure) {
    if (commands.size() <= 1) {
      Entry entry = commands.isEmpty() ? committed(through.index()) : commands.get(0);
      return new ApplicationFailure(
          node + " has failed while it applied a command", entry, state, failure);
    }
    S replica = machines.create();
    try {
      for (long index = 1; index <= through.index(); index++) {
        var _ = EntryResult.apply(replica, committed(index), node.value());
      }
    } catch (ApplicationFailure located) {
      return located;
    }
    return new ApplicationFailure(
        "%s has failed while it applied %d commands through %s"
            .formatted(node, commands.size(), through),
        failure);
  }

  /** Can crash the process in the middle of a batch. */
  private record CrashingResults<R>(Incarnation life, Results<Object> results)
      implements Results<R> {
    @Override
    public void add(R result) {
      results.add(result);
      life.pass(CrashPoint.PARTLY_APPLIED);
    }

    @Override
    public void refuse(String reason) {
      results.refuse(reason);
      life.pass(CrashPoint.PARTLY_APPLIED);
    }

    @Override
    public void progress() {
      results.progress();
      life.pass(CrashPoint.PARTLY_APPLIED);
    }
  }

  @Override
  public Snapshot capture() {
    // Delay the thread that writes the snapshot, so that further entries are applied before it is
    // written.
    life.process()
        .stall(
            this instanceof DurableStateMachine ? "balsa-transfer" : "balsa-snapshot",
            10 * simulation.swarm().writeNanos);
    SnapshotMeta meta =
        new SnapshotMeta(
            applied,
            SnapshotMeta.NONE.membership(),
            simulation.invariants().committed().timeAt(applied.index()));
    Snapshot captured = call("capture", () -> machines.capture(state));
    return new Snapshot() {
      @Override
      public void writeTo(DataOutputStream sink) throws IOException {
        sink.write(checked(meta, call("Snapshot.writeTo", () -> States.write(captured))));
      }

      @Override
      public Optional<InputStream> open() {
        return random.nextInt(3) == 0
            ? Optional.empty()
            : Optional.of(
                new ByteArrayInputStream(
                    checked(meta, call("Snapshot.open", () -> States.read(captured)))));
      }

      @Override
      public void close() {
        machines.release(captured);
      }
    };
  }

  private byte[] checked(SnapshotMeta meta, byte[] written) {
    if (machines.comparesBytes()) {
      life.observe(() -> comparison.ifPresent(states -> states.onWritten(node, meta, written)));
      simulation.history().captured(node, "snapshot", meta.index(), States.checksum(written));
    }
    return machines.pack(written);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    life.pass(CrashPoint.INSTALL_BEGINS);
    byte[] bytes = machines.unpack(snapshot.readAllBytes());
    Object digest =
        call(
            "restore",
            () -> {
              States.restore(state, meta, bytes);
              return machines.comparesBytes() ? States.checksum(bytes) : machines.digest(state);
            });
    simulation.history().captured(node, "restored snapshot", meta.index(), digest);
    applied = meta.last();
    life.observe(() -> comparison.ifPresent(states -> states.onRestored(node, meta, state)));
    life.pass(
        life.node().isRunning()
            ? CrashPoint.INSTALLED_NOT_REPORTED
            : CrashPoint.RECOVERY_SNAPSHOT_RESTORED);
  }
}
