package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.application.ReplicaState;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The state machines of one node, one for each process, and what survives them. */
final class NodeState<S extends StateMachine<?>> implements ReplicaState {
  private final Simulation<S> simulation;
  private final Machines<S> machines;

  /** Empty if the state machine isn't durable. */
  private Optional<StateStorage<S>> storage;

  private @Nullable ObservedMachine<S> machine;
  private long flushedIndex;
  private long appliedIndexMax;

  NodeState(Simulation<S> simulation) {
    this.simulation = simulation;
    this.machines = simulation.machines();
    this.storage = newStorage();
  }

  private Optional<StateStorage<S>> newStorage() {
    if (machines.hasDirectories()) {
      return Optional.of(new StateStorage.InDirectory<>(machines));
    }
    return simulation.enablesBuiltIn("durable", 0.5)
        ? Optional.of(
            new StateStorage.OnHeap<>(
                machines, index -> simulation.invariants().committed().timeAt(index)))
        : Optional.empty();
  }

  /** Closes the state machine of the previous process, and recovers a new one. */
  StateMachine<Object> open(Incarnation life) {
    if (machine != null) {
      appliedIndexMax = appliedIndexMax();
      machines.release(machine.state());
    }
    machine =
        storage.isPresent()
            ? new Durable(life, storage.get())
            : new ObservedMachine<>(simulation, life, machines.create());
    return machine;
  }

  S current() {
    return Objects.requireNonNull(machine).state();
  }

  long flushedIndex() {
    return flushedIndex;
  }

  void onCrash(boolean losesPower) {
    storage.ifPresent(files -> files.onCrash(losesPower));
  }

  void wipe() {
    storage = newStorage();
    flushedIndex = 0;
  }

  @Override
  public long appliedIndex() {
    return machine == null ? 0 : machine.applied().index();
  }

  @Override
  public long appliedIndexMax() {
    return Math.max(appliedIndexMax, appliedIndex());
  }

  @Override
  public List<Entry> commands(long fromIndex, long toIndex) {
    List<Entry> commands = new ArrayList<>();
    for (long index = fromIndex; index < toIndex; index++) {
      Entry entry = simulation.invariants().committed().entry(index);
      if (entry.kind() == Entry.Kind.COMMAND) {
        commands.add(entry);
      }
    }
    return commands;
  }

  /** Checks that the recovered state is that of {@code lastApplied}, and contains all that {@code flush} has promised. */
  private final class Durable extends ObservedMachine<S> implements DurableStateMachine<Object> {
    private final Incarnation life;
    private final StateStorage<S> files;

    Durable(Incarnation life, StateStorage<S> files) {
      super(simulation, life, files.open());
      this.life = life;
      this.files = files;
    }

    @Override
    public EntryId lastApplied() {
      EntryId recovered = call("lastApplied", () -> files.lastApplied(state()));
      life.observe(() -> {
        if (recovered.index() < flushedIndex) {
          throw new PropertyViolation(
              "FlushIsDurable",
              "flush of %s had returned index %d, but after a crash, lastApplied returns %s"
                  .formatted(life.node().id(), flushedIndex, recovered));
        }
        onRecovered(recovered);
      });
      return recovered;
    }

    @Override
    public EntryId flush() {
      EntryId flushed = call("flush", () -> files.flush(state(), applied()));
      flushedIndex = flushed.index();
      simulation.world().reached("STATE_FLUSHED");
      life.process().charge(simulation.swarm().writeNanos);
      return flushed;
    }
  }
}
