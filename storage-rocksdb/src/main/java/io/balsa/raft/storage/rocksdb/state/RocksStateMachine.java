package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import io.balsa.raft.storage.rocksdb.database.ActiveDatabase;
import io.balsa.raft.storage.rocksdb.database.Database;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose state is an ordered map in RocksDB. A subclass implements {@link #apply(Batch, Bytes)} and keeps all
 * replicated state in the rows, none in fields. This class stores the applied index and the sessions in the same atomic write,
 * captures and restores snapshots, and lets the replica wait while the disk is full.
 *
 * @param <R> the result of a command
 */
public abstract class RocksStateMachine<R>
    implements DurableStateMachine<R>, SessionListener, AutoCloseable {
  private final ActiveDatabase<StateDatabase> database;
  private final StateWriter writer;
  private @Nullable CommandContext context;

  /** Opens or creates the state with {@link RocksMemory#DEFAULT}. */
  protected RocksStateMachine(Path directory) {
    this(directory, RocksMemory.DEFAULT);
  }

  /**
   * Opens or creates the state in a directory of its own.
   *
   * @throws io.balsa.raft.model.StorageException if the directory is unusable, damaged, or in use
   */
  protected RocksStateMachine(Path directory, RocksMemory memory) {
    StateFormat.requireSupported(directory);
    this.database = new ActiveDatabase<>(directory, memory::open);
    this.writer = new StateWriter(database, memory);
  }

  @Override
  public final void attach(CommandContext value) {
    context = value;
  }

  /**
   * Returns the context of the current command, for example to publish an event.
   *
   * @throws IllegalStateException unless a {@code RaftServer} or a {@link SessionStateMachine} runs this state machine
   */
  protected final CommandContext context() {
    if (context == null) {
      throw new IllegalStateException(
          "there is no context: use a RaftServer, or wrap the state machine with SessionStateMachine.of");
    }
    return context;
  }

  /**
   * Applies a committed command, deterministically, on the apply thread. A read beyond the end of {@link Bytes} or of a
   * {@link java.nio.ByteBuffer} refuses the command. Any other unexpected exception stops the replica.
   *
   * @throws CommandRefusedException to refuse the command, which reverts its writes
   */
  protected abstract R apply(Batch db, Bytes command);

  @Override
  public final R apply(EntryId id, Bytes command) {
    List<R> result = new ArrayList<>(1);
    writer.applyThrough(
        id, rows -> result.add(rows.apply(Entry.command(id, command), this::apply)));
    return result.get(0);
  }

  /** Answers a query on the apply thread. An exception fails only the query. By default, all queries fail. */
  protected Bytes query(View db, Bytes query) {
    throw new UnsupportedOperationException(
        getClass().getName() + " must override query(View, Bytes)");
  }

  @Override
  public final Bytes query(Bytes query) {
    return read(db -> query(db, query));
  }

  /** Changes the state after a session has ended, like a command that can't be refused. By default, does nothing. */
  protected void onSessionEnded(Batch db, long session) {}

  @Override
  public final void onSessionEnded(long session) {
    onSessionEnded(writer.rows(), session);
    writer.rows().digest().endCommand();
  }

  /**
   * Reads one consistent state of this replica on the calling thread, while commands continue. For a linearizable read, first
   * wait for {@code RaftNode.readBarrier}. Thread-safe.
   *
   * @throws IllegalStateException within a command, which must read its {@link Batch}
   * @throws io.balsa.raft.model.NodeStoppedException after {@link #close}, which also ends running reads
   */
  public final <T> T read(Function<View, T> reader) {
    if (Thread.holdsLock(writer)) {
      throw new IllegalStateException("read doesn't see the latest commands: use the Batch");
    }
    try (Rows rows = new Rows(database.retain())) {
      rows.freeze(database::checkOpen);
      return reader.apply(rows);
    }
  }

  /**
   * Writes existing data into a new state, for {@code RaftServer.importGroup}. The rows of one call wait in memory, so load
   * a large state with many calls.
   *
   * @throws IllegalStateException if the state has applied an entry, because its replicas would diverge
   */
  public final void load(Consumer<Batch> rows) {
    if (!lastApplied().equals(EntryId.ZERO)) {
      throw new IllegalStateException("only a new state can load rows: propose a command instead");
    }
    writer.applyThrough(EntryId.ZERO, rows::accept);
  }

  @Override
  public final void applyAll(List<Entry> commands, EntryId through, Results<R> results) {
    writer.applyThrough(
        through, rows -> commands.forEach(each -> applyOrRefuse(rows, each, results)));
  }

  private void applyOrRefuse(Rows rows, Entry command, Results<R> results) {
    R result;
    try {
      result = rows.apply(command, this::apply);
    } catch (CommandRefusedException e) {
      results.refuse(e.reason());
      return;
    } catch (Bytes.OutOfBoundsException | BufferUnderflowException e) {
      // Refuses a command that has read beyond the end of its payload or of a row. All replicas do
      // the same: RocksDB verifies checksums, so local corruption can't be the cause.
      results.refuse(
          "the command of " + command.payload().size() + " bytes, or a row, is too short");
      return;
    }
    results.add(result);
  }

  @Override
  public final EntryId lastApplied() {
    writer.checkIdle();
    return lastWritten();
  }

  private EntryId lastWritten() {
    try (Rows rows = new Rows(database.retain())) {
      return rows.lastApplied();
    }
  }

  @Override
  public final EntryId flush() {
    EntryId written = lastWritten(); // first, because later entries may miss the flush
    database.run(Database::flush);
    return written;
  }

  @Override
  public final Snapshot capture() {
    return database.capture();
  }

  @Override
  public final void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    writer.checkIdle();
    writer.forgetScan();
    database.restore(snapshot, incoming -> setLastApplied(incoming, meta.last()));
  }

  private static void setLastApplied(StateDatabase incoming, EntryId last) {
    incoming.tryRetain();
    try (Rows rows = new Rows(incoming)) {
      if (!rows.lastApplied().equals(last)) {
        rows.write(last);
        incoming.flush();
      }
    }
  }

  @Override
  public final Optional<SessionRows> sessionRows() {
    return Optional.of(writer);
  }

  @Override
  public final OptionalLong digestWrites() {
    return OptionalLong.of(writer.digestWrites());
  }

  /**
   * Computes a digest of all rows in the background. The replicas compare it only if the digests of their writes have differed.
   * Override this method if equal rows can have different bytes.
   */
  @Override
  public Optional<LongSupplier> captureDigest(int version) {
    return Optional.of(writer.captureContent());
  }

  @Override
  public final OptionalLong checksum() {
    return OptionalLong.of(read(RocksStateMachine::checksumOf));
  }

  private static long checksumOf(View db) {
    CRC32C crc = new CRC32C();
    db.forEach(
        Bytes.EMPTY,
        (key, value) -> {
          Bytes.ofLong(((long) key.size() << 32) | value.size()).update(crc);
          key.update(crc);
          value.update(crc);
        });
    return crc.getValue();
  }

  /** Lists the first 1,000 rows. */
  @Override
  public String describeState() {
    return read(db -> db.scan(Bytes.EMPTY, Bytes.EMPTY, 1000)).toString();
  }

  /** Closes the database; close the node first. Afterwards, the directory may be opened again or deleted. Idempotent. */
  @Override
  public void close() {
    writer.close();
  }
}
