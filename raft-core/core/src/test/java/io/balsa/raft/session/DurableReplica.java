package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A fake durable state machine that keeps its session rows in a map. Its own state survives every restart, but the session table
 * is rebuilt from the rows.
 */
final class DurableReplica
    implements DurableStateMachine<String>, DurableStateMachine.SessionRows, SessionListener {
  private final Journal journal = new Journal();
  final Map<Integer, Bytes> rows = new HashMap<>();
  private SessionStateMachine<String> sessions =
      SessionStateMachine.of(this, SessionStateMachine.ResultCodec.UTF8);
  private long index;
  private boolean isFull;
  long writtenBytes;
  Runnable onEnded = () -> {};

  void restart() {
    sessions = SessionStateMachine.of(this, SessionStateMachine.ResultCodec.UTF8);
  }

  /** Applies a batch. If the disk is full at first, repeats the call as the node does. */
  List<SessionResult<String>> run(List<Bytes> commands, boolean isFullAtFirst) {
    List<Entry> entries = new ArrayList<>();
    commands.forEach(command -> entries.add(Entry.command(new EntryId(1, ++index), command)));
    List<SessionResult<String>> results = new ArrayList<>();
    isFull = isFullAtFirst;
    try {
      sessions.applyBatch(entries, lastApplied(), results::add, () -> {});
    } catch (StorageException.Retryable e) {
      isFull = false;
      sessions.applyBatch(
          entries.subList(results.size(), entries.size()), lastApplied(), results::add, () -> {});
    }
    return results;
  }

  Bytes table() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    SessionJournal.encode(sessions.table::writeTo, bytes);
    return Bytes.wrap(bytes.toByteArray());
  }

  @Override
  public String apply(EntryId id, Bytes command) {
    return journal.apply(id, command);
  }

  @Override
  public void onSessionEnded(long session) {
    onEnded.run();
  }

  @Override
  public EntryId lastApplied() {
    return new EntryId(1, index);
  }

  @Override
  public EntryId flush() {
    return lastApplied();
  }

  @Override
  public Snapshot capture() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<DurableStateMachine.SessionRows> sessionRows() {
    return Optional.of(this);
  }

  @Override
  public Optional<Bytes> get(int number) {
    return Optional.ofNullable(rows.get(number));
  }

  @Override
  public void atomically(Runnable task) {
    task.run();
    if (isFull) {
      throw new StorageException.Retryable("No space left on device");
    }
  }

  @Override
  public void put(int number, Bytes row) {
    rows.put(number, row);
    writtenBytes += row.size();
  }

  @Override
  public void delete(int number) {
    rows.remove(number);
  }
}
