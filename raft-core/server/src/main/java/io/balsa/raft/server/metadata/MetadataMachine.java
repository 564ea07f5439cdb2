package io.balsa.raft.server.metadata;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;

/**
 * The state machine of the metadata group: a compare-and-set of records. All decisions are made by the proposer, so hosts of
 * different versions compute the same state. The result tells whether the change took effect.
 */
public final class MetadataMachine implements StateMachine<Boolean> {
  private volatile Metadata state = Metadata.EMPTY;
  private volatile Runnable listener = () -> {};

  /** Returns this host's copy, which may be stale. Thread-safe. */
  public Metadata state() {
    return state;
  }

  /** Sets a task that runs on the apply thread after each change. */
  public void onChange(Runnable task) {
    listener = task;
  }

  /** Empties the state before a node applies its log again. No node may be using this state machine. */
  public void reset() {
    state = Metadata.EMPTY;
  }

  @Override
  public Boolean apply(EntryId id, Bytes command) {
    MetadataChange change = Protobuf.decode(MetadataChange.parser(), command);
    if (change.getVersion() != state.version()) {
      return false;
    }
    state = state.with(change, state.version() + 1);
    listener.run();
    return true;
  }

  @Override
  public Snapshot capture() {
    Metadata captured = state;
    return sink -> captured.toSnapshot().writeDelimitedTo(sink);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    state = Metadata.of(MetadataChange.parseDelimitedFrom(snapshot));
    listener.run();
  }
}
