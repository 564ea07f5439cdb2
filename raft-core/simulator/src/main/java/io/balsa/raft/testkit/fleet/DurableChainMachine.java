package io.balsa.raft.testkit.fleet;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.testkit.disk.MemoryFileSet;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Keeps its state and the sessions in a file of its directory, which the server must delete together with the log. */
final class DurableChainMachine extends ChainMachine
    implements DurableStateMachine<Bytes>, DurableStateMachine.SessionRows {
  static final String FILE = "chain";

  private final Disk disk;

  private final SortedMap<Integer, Bytes> rows = new TreeMap<>();
  private EntryId applied = EntryId.ZERO;

  DurableChainMachine(Host host, SimProcess process, String name, Path state) {
    super(host, process, name, state);
    this.disk = directory.disk.mount(process);

    try {
      if (disk.exists(state.resolve(FILE))) {
        read(new DataInputStream(new ByteArrayInputStream(disk.read(state.resolve(FILE)))));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void read(DataInputStream in) throws IOException {
    applied = new EntryId(in.readLong(), in.readLong());
    chain = fleet.chain(in.readLong());
    wasLoaded = true;
    rows.clear();
    for (int left = in.readInt(); left > 0; left--) {
      rows.put(in.readInt(), Bytes.wrap(in.readNBytes(in.readInt())));
    }
  }

  private byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(28 + rows.values().stream().mapToInt(row -> 8 + row.size()).sum());
    out.putLong(applied.term()).putLong(applied.index()).putLong(chain.hash).putInt(rows.size());
    rows.forEach((number, row) -> out.putInt(number).putInt(row.size()).put(row.toByteArray()));
    return out.array();
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<Bytes> results) {
    super.applyAll(commands, through, results);
    applied = through;
  }

  @Override
  public EntryId lastApplied() {
    return applied;
  }

  @Override
  public EntryId flush() {
    try {
      disk.replace(state, FILE, encode());
      fleet.tell(checker -> checker.onSave(this));
      return applied;
    } catch (IOException e) {
      throw new StorageException.Retryable("can't write " + state, e);
    }
  }

  @Override
  public Snapshot capture() {
    return new MemoryFileSet(encode());
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
    read(new DataInputStream(new ByteArrayInputStream(MemoryFileSet.read(in))));
    applied = meta.last();
    load(chain, applied);
  }

  @Override
  public Optional<SessionRows> sessionRows() {
    return Optional.of(this);
  }

  @Override
  public Optional<Bytes> get(int number) {
    return Optional.ofNullable(rows.get(number));
  }

  @Override
  public void atomically(Runnable task) {
    task.run();
  }

  @Override
  public void put(int number, Bytes row) {
    rows.put(number, row);
  }

  @Override
  public void delete(int number) {
    rows.remove(number);
  }
}
