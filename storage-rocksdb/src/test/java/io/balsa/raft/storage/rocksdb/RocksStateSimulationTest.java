package io.balsa.raft.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rocksdb.Checkpoint;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** A state machine on RocksDB in the simulator. It has no write-ahead log, and its snapshots are checkpoints. */
final class RocksStateSimulationTest {
  private static final int ACCOUNTS = 4;
  private static final byte[] APPLIED = {-1};

  private int recoveries;
  private int restores;

  private final SimDurableWorkload<Accounts> workload =
      new SimDurableWorkload<>() {
        @Override
        public Accounts open(Path directory) throws RocksDBException {
          return new Accounts(directory);
        }

        @Override
        public Bytes command(SplittableRandom random, long number) {
          return Bytes.ofLong(number);
        }

        @Override
        public Object observe(Accounts accounts, long number) {
          return accounts.balance(number);
        }

        @Override
        public Object digest(Accounts accounts) {
          return LongStream.range(0, ACCOUNTS).mapToObj(accounts::balance).toList();
        }
      };

  @Test
  void accountsSurviveCrashesAndSnapshots() {
    RocksDB.loadLibrary();
    var options =
        SimOptions.of(workload)
            .within(RunScope.FULL.withFaults(Duration.ofSeconds(8)).withClientsMax(1));
    for (long seed = 1; recoveries == 0 || restores == 0; seed++) {
      assertThat(seed).as("the seeds until a recovery and a restore").isLessThan(40);
      Simulator.run(seed, options);
    }
  }

  /** Each command adds its number to one account. */
  private final class Accounts implements DurableStateMachine<Long>, AutoCloseable {
    private final Path directory;
    private final Options options =
        new Options()
            .setCreateIfMissing(true)
            .setAvoidFlushDuringShutdown(true)
            .setMaxFileOpeningThreads(1);
    private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
    private final RocksDB db;

    Accounts(Path directory) throws RocksDBException {
      this.directory = directory;
      this.db = RocksDB.open(options, directory.resolve("db").toString());
      recoveries += lastApplied().index() > 0 ? 1 : 0;
    }

    private static byte[] key(long number) {
      return new byte[] {(byte) (number % ACCOUNTS)};
    }

    long balance(long number) {
      return read(key(number)).getLong();
    }

    private ByteBuffer read(byte[] key) {
      try {
        return ByteBuffer.wrap(Objects.requireNonNullElse(db.get(key), new byte[16]));
      } catch (RocksDBException e) {
        throw new StorageException("can't read", e);
      }
    }

    private void write(WriteBatch batch, EntryId id) throws RocksDBException {
      batch.put(APPLIED, ByteBuffer.allocate(16).putLong(id.term()).putLong(id.index()).array());
      db.write(withoutLog, batch);
    }

    @Override
    public EntryId lastApplied() {
      ByteBuffer id = read(APPLIED);
      return new EntryId(id.getLong(), id.getLong());
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      long number = command.getLong(0);
      long balance = balance(number) + number;
      try (WriteBatch batch = new WriteBatch()) {
        batch.put(key(number), Bytes.ofLong(balance).toByteArray());
        write(batch, id);
        return balance;
      } catch (RocksDBException e) {
        throw new StorageException("can't write", e);
      }
    }

    @Override
    public EntryId flush() {
      EntryId applied = lastApplied(); // first, because later entries may miss the flush
      try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
        db.flush(waiting);
        return applied;
      } catch (RocksDBException e) {
        throw new StorageException("can't flush", e);
      }
    }

    @Override
    public Snapshot capture() {
      Path files = directory.resolve("sent-" + UUID.randomUUID());
      try (Checkpoint checkpoint = Checkpoint.create(db)) {
        checkpoint.createCheckpoint(files.toString());
      } catch (RocksDBException e) {
        throw new StorageException("can't create a checkpoint", e);
      }
      return new Snapshot() {
        @Override
        public void writeTo(DataOutputStream sink) throws IOException {
          for (Path file : list(files)) {
            byte[] content = Files.readAllBytes(file);
            sink.writeUTF(file.getFileName().toString());
            sink.writeInt(content.length);
            sink.write(content);
          }
          sink.writeUTF("");
        }

        @Override
        public void close() {
          delete(files);
        }
      };
    }

    /** Copies the rows in one atomic write. No row must be deleted, because accounts never disappear. */
    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      Path files = Files.createTempDirectory(directory, "received-");
      for (String name = snapshot.readUTF(); !name.isEmpty(); name = snapshot.readUTF()) {
        Files.write(files.resolve(name), snapshot.readNBytes(snapshot.readInt()));
      }
      try (RocksDB source = RocksDB.openReadOnly(options, files.toString());
          RocksIterator rows = source.newIterator();
          WriteBatch batch = new WriteBatch()) {
        for (rows.seekToFirst(); rows.isValid(); rows.next()) {
          batch.put(rows.key(), rows.value());
        }
        rows.status();
        write(batch, meta.last());
      } catch (RocksDBException e) {
        throw new IOException(e);
      }
      delete(files);
      restores++;
    }

    @Override
    public void close() {
      db.close();
      withoutLog.close();
      options.close();
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  private static void delete(Path directory) {
    try {
      for (Path file : list(directory)) {
        Files.delete(file);
      }
      Files.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
