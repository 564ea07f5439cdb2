package io.balsa.raft.storage.rocksdb.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.NodeStoppedException;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.AbstractEventListener.EnabledEventCallback;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.CompactionJobInfo;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;

/** A manual compaction that drops deleted rows can take minutes, so it must end when its database is no longer needed. */
@Timeout(60)
final class DatabaseReclaimTest {
  static {
    RocksDB.loadLibrary();
  }

  private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
  private final AbstractEventListener pause =
      new AbstractEventListener(EnabledEventCallback.ON_COMPACTION_BEGIN) {
        @Override
        public void onCompactionBegin(RocksDB db, CompactionJobInfo job) {
          begun.complete(true);
          resumed.join();
        }
      };

  private ActiveDatabase<Database> active;
  private Database database;
  private CompletableFuture<Void> rewrite;

  private Database open(Path path, boolean create) {
    return new Database(
        path,
        create,
        new DBOptions().setListeners(List.of(pause)),
        List.of(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY)));
  }

  @BeforeEach
  void beginRewrite(@TempDir Path dir) throws Exception {
    active = new ActiveDatabase<>(dir, this::open);
    database = active.retain();
    database.db().put(new byte[] {1}, new byte[0]);
    database.flush();
    database.db().delete(new byte[] {1});
    database.flush();
    rewrite =
        CompletableFuture.runAsync(
            () -> database.reclaim(database.column(0), RowRange.ALL),
            task -> new Thread(task).start());
    begun.get();
  }

  @AfterEach
  void close() {
    resumed.complete(true);
    rewrite.exceptionally(failure -> null).join();
    database.release();
    active.close();
    pause.close();
  }

  @Test
  void closeCancelsARunningRewrite() {
    Thread closer = new Thread(active::close);
    closer.start();
    while (closer.isAlive() && closer.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait(); // until it waits for this test's reference
    }
    resumed.complete(true);

    assertThatThrownBy(rewrite::join).hasCauseInstanceOf(NodeStoppedException.class);
    assertThat(database.fileTotals(database.column(0)).tombstones()).isOne();
  }

  @Test
  void restoreCancelsRunningAndLaterRewritesWithoutAnError() throws Exception {
    try (var snapshot = active.capture();
        var in = new DataInputStream(snapshot.open().orElseThrow())) {
      active.restore(in, incoming -> {});
    }
    resumed.complete(true);
    rewrite.get();
    database.reclaim(database.column(0), RowRange.ALL);

    assertThat(database.fileTotals(database.column(0)).tombstones()).isOne();
  }
}
