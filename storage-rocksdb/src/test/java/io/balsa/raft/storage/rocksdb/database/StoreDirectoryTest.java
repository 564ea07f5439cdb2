package io.balsa.raft.storage.rocksdb.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.storage.RandomCases;
import io.balsa.raft.testkit.storage.RecoveryWorkload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;

/** Recovery of a store directory after crashes and failures. Options: {@code -Dcrash.cases=10000 -Dsim.first=1}. */
@Tag("slow")
final class StoreDirectoryTest {
  @TempDir Path dir;

  private ActiveDatabase<Database> open() {
    RocksDB.loadLibrary();
    return new ActiveDatabase<>(
        dir,
        (path, create) ->
            new Database(
                path,
                create,
                new DBOptions(),
                List.of(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY))));
  }

  /** A store that receives two snapshots. Each database contains its number instead of RocksDB's files. */
  private static final class Store extends RecoveryWorkload<Integer> {
    private static final Path DIRECTORY = Path.of("/member/state");

    Store() {
      super(DIRECTORY, 1);
    }

    @Override
    protected void run(Disk disk) throws Exception {
      try {
        assertThat(recover(disk)).isEqualTo(1);
        receive(disk, 2);
        receive(disk, 3);
      } catch (IOException e) { // add the directory to the message, as the Raft driver does
        throw new IOException(DIRECTORY + ": " + e.getMessage(), e);
      }
    }

    private void receive(Disk disk, int number) throws Exception {
      try (StoreDirectory directory = StoreDirectory.open(disk, DIRECTORY)) {
        Path replaced = directory.active();
        fill(disk, directory.prepareNext(), number);
        step(number, directory::activateNext);
        disk.deleteAll(replaced);
      }
    }

    private static void fill(Disk disk, Path database, int number) throws IOException {
      disk.createDirectories(database);
      disk.replace(database, "CURRENT", new byte[] {(byte) number});
    }

    @Override
    protected Integer recover(Disk disk) throws Exception {
      try (StoreDirectory directory = StoreDirectory.open(disk, DIRECTORY)) {
        Path current = directory.active().resolve("CURRENT");
        if (directory.isNew() && !disk.exists(current)) {
          fill(disk, directory.active(), 1);
        }
        directory.markCreated();
        return (int) disk.read(current)[0];
      }
    }
  }

  @Test
  void databaseWithUnknownColumnFamiliesIsRejected() throws Exception {
    open().close();
    List<ColumnFamilyHandle> columns = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        RocksDB database =
            RocksDB.open(
                options,
                dir.resolve("db-1").toString(),
                List.of(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY)),
                columns)) {
      columns.add(database.createColumnFamily(new ColumnFamilyDescriptor(new byte[] {'x'})));
      columns.forEach(ColumnFamilyHandle::close);
    }
    assertThatThrownBy(() -> open())
        .isExactlyInstanceOf(StorageException.class)
        .hasMessageEndingWith("db-1 was written by another version of Balsa");
  }

  @Test
  void failedDiskCallNeverLosesActiveDatabase() {
    RecoveryWorkload.failEachCall(Store::new);
  }

  @Test
  void crashNeverLosesActiveDatabase() {
    RecoveryWorkload.crashBeforeEachChange(Store::new, RandomCases.of("crash", 200));
  }

  @Test
  void missingDatabaseIsNotRecreated() throws IOException {
    open().close();
    Disk.ofSystem().deleteAll(dir.resolve("db-1"));
    assertThatThrownBy(() -> open()).isInstanceOf(StorageException.class);
  }

  @Test
  void storeIsRecreatedAfterCrashBeforeFirstDatabase() {
    StoreDirectory.open(dir).close();
    assertThat(dir.resolve("db-1")).isEmptyDirectory();
    open().close();
    assertThat(Files.exists(dir.resolve("NEW"))).isFalse();
  }
}
