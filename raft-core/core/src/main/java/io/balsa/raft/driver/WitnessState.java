package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.util.List;

/**
 * Takes the place of the state machine on a witness. It has no state, so every applied entry can be compacted. Its
 * methods are called on the apply thread, except {@link #flush}.
 */
public final class WitnessState implements DurableStateMachine<Void> {
  static final String HOW_TO_CHANGE_KIND =
      "Start a witness with RaftHost.openWitness. To turn it into a data member, remove it from the"
          + " group, and add it again with an empty disk";

  private volatile EntryId applied = EntryId.ZERO;

  /** Sets the start of the recovered log. All entries before it are applied. */
  void startAfter(EntryId base) {
    applied = base;
  }

  @Override
  public EntryId lastApplied() {
    return applied;
  }

  @Override
  public EntryId flush() {
    return applied;
  }

  /** Refuses all commands. A witness's log contains commands only if this node was a data member before. */
  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<Void> results) {
    commands.forEach(command -> results.refuse("a witness applies no commands"));
    applied = through;
  }

  @Override
  public Void apply(EntryId id, Bytes command) {
    throw new AssertionError("applyAll applies all entries");
  }

  @Override
  public Snapshot capture() {
    throw new AssertionError("a witness never sends a snapshot");
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) {
    applied = meta.last();
  }
}
