package io.balsa.raft.server.metadata;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.server.wire.ClusterWire.SecretChanges;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;

/**
 * The state machine of the metadata group: a compare-and-set of records. All decisions are made by the proposer, so hosts of
 * different versions compute the same state. The result tells whether the change took effect.
 */
public final class MetadataMachine implements StateMachine<Boolean> {
  /** Version 1 builds a restored group beside the former one. */
  public static final int VERSION = 1;

  private volatile Metadata state = Metadata.EMPTY;

  /** Kept apart from the {@link Metadata}, which clients can read. */
  private volatile SecretChanges secrets = SecretChanges.getDefaultInstance();

  private volatile Runnable listener = () -> {};

  /** Returns this host's copy, which may be stale. Thread-safe. */
  public Metadata state() {
    return state;
  }

  /** Returns this host's copy of the changes of the cluster secret, which may be stale. Thread-safe. */
  public SecretChanges secrets() {
    return secrets;
  }

  /** Sets a task that runs on the apply thread after each change. */
  public void onChange(Runnable task) {
    listener = task;
  }

  /** Empties the state before a node applies its log again. No node may be using this state machine. */
  public void reset() {
    state = Metadata.EMPTY;
    secrets = SecretChanges.getDefaultInstance();
  }

  @Override
  public int version() {
    return VERSION;
  }

  @Override
  public Boolean apply(EntryId id, Bytes command) {
    MetadataChange change = Protobuf.decode(MetadataChange.parser(), command);
    if (change.getVersion() != state.version()) {
      return false;
    }
    if (change.hasSecrets()) {
      secrets = change.getSecrets();
    } else if (change.getRemovedHostsCount() > 0) {
      secrets = secrets.toBuilder().setIsExposed(true).build();
    }
    state = state.with(change, state.version() + 1);
    listener.run();
    return true;
  }

  @Override
  public Snapshot capture() {
    Metadata captured = state;
    SecretChanges hidden = secrets;
    return sink ->
        captured.toSnapshot().toBuilder().setSecrets(hidden).build().writeDelimitedTo(sink);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    MetadataChange stored = MetadataChange.parseDelimitedFrom(snapshot);
    // An older release doesn't record whether it has removed hosts.
    secrets =
        stored.hasSecrets()
            ? stored.getSecrets()
            : SecretChanges.newBuilder().setIsExposed(true).build();
    state = Metadata.of(stored);
    listener.run();
  }
}
