package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import io.balsa.raft.storage.rocksdb.database.ActiveDatabase;
import io.balsa.raft.storage.rocksdb.log.UnreadableRecords;
import java.nio.file.Path;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The version stamp of a state machine's database: the length of its row for the last applied entry. A new format lengthens it. */
final class StateFormat {
  private static final Logger LOG = LoggerFactory.getLogger(StateFormat.class);

  /** With a limit, RocksDB opens only the table files that it reads. */
  private static final int OPEN_FILES_MAX = 20;

  private StateFormat() {}

  /** Throws an {@link UnsupportedFormatException} if the directory has a state of another format. Writes nothing. */
  static void requireSupported(Path directory) {
    ActiveDatabase.findActive(directory).ifPresent(StateFormat::check);
  }

  private static void check(Path database) {
    UnreadableRecords.refuse(database);
    try (Options options =
            new Options().setMaxOpenFiles(OPEN_FILES_MAX).setSkipStatsUpdateOnDbOpen(true);
        RocksDB db = RocksDB.openReadOnly(options, database.toString())) {
      byte[] row = db.get(new byte[] {Rows.APPLIED});
      if (row != null && row.length != Rows.APPLIED_BYTES) {
        throw new UnsupportedFormatException(
            "the state in " + database,
            row.length < Rows.APPLIED_BYTES ? Origin.OLDER : Origin.NEWER,
            describe(row.length),
            describe(Rows.APPLIED_BYTES));
      }
    } catch (RocksDBException e) {
      LOG.debug("can't read the format of {}; opening it reports the failure", database, e);
    }
  }

  private static String describe(int rowBytes) {
    return "the format with a position of " + rowBytes + " bytes";
  }
}
