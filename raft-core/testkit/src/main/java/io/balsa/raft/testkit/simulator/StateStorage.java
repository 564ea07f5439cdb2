package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.disk.Directories;
import java.nio.file.Path;
import java.util.function.LongUnaryOperator;

/** Where one node keeps a durable state across crashes. */
interface StateStorage<S extends StateMachine<?>> {
  /** Recovers the state. The previous state machine must be closed. */
  S open();

  EntryId lastApplied(S state);

  EntryId flush(S state, EntryId applied);

  /** Called at the moment of a crash, possibly within a method of the state machine. */
  default void onCrash(boolean losesPower) {}

  /** Makes any state machine durable, by keeping a snapshot of its last flush. */
  final class OnHeap<S extends StateMachine<?>> implements StateStorage<S> {
    private final Machines<S> machines;
    private final LongUnaryOperator timeAt;
    private EntryId flushed = EntryId.ZERO;
    private byte[] content = {};

    OnHeap(Machines<S> machines, LongUnaryOperator timeAt) {
      this.timeAt = timeAt;
      this.machines = machines;
    }

    @Override
    public S open() {
      S state = machines.create();
      if (flushed.index() > 0) {
        SnapshotMeta meta = new SnapshotMeta(flushed, SnapshotMeta.NONE.membership());
        States.restore(state, meta.withTime(timeAt.applyAsLong(flushed.index())), content);
      }
      return state;
    }

    @Override
    public EntryId lastApplied(S state) {
      return flushed;
    }

    @Override
    public EntryId flush(S state, EntryId applied) {
      content = States.capture(state);
      flushed = applied;
      return flushed;
    }
  }

  /** The files of a {@link SimDurableWorkload}. */
  final class InDirectory<S extends StateMachine<?>> implements StateStorage<S> {
    private final Machines<S> machines;
    private final Path live;
    private final Path atFlush;
    private final Path atCrash;
    private boolean isOpen;

    InDirectory(Machines<S> machines) {
      this.machines = machines;
      this.live = machines.newDirectory();
      this.atFlush = machines.newDirectory();
      this.atCrash = machines.newDirectory();
    }

    @Override
    public S open() {
      Directories.copy(atCrash, live);
      isOpen = true;
      return machines.open(live);
    }

    @Override
    public EntryId lastApplied(S state) {
      return ((DurableStateMachine<?>) state).lastApplied();
    }

    @Override
    public EntryId flush(S state, EntryId applied) {
      EntryId flushed = ((DurableStateMachine<?>) state).flush();
      Directories.copy(live, atFlush);
      return flushed;
    }

    @Override
    public void onCrash(boolean losesPower) {
      if (losesPower || isOpen) {
        Directories.copy(losesPower ? atFlush : live, atCrash);
      }
      isOpen = false;
    }
  }
}
