package io.balsa.raft.server;
import io.balsa.raft.model.Bytes;
import java.io.DataInputStream;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.StateMachine;

final class LockMachine implements StateMachine<Bytes> { static final long BYTES_MAX = 1; LockMachine(long max) {} public Bytes apply(EntryId id, Bytes command) { return command; } public Snapshot capture() { return sink -> {}; } public void restore(SnapshotMeta meta, DataInputStream in) {} } // STUB