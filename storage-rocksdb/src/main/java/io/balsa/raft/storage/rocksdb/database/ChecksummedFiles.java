package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import java.nio.file.Path;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Verifies database files before they are copied. Stateless and thread-safe. */
public final class ChecksummedFiles {
  private static final String TABLE = ".sst";

  private ChecksummedFiles() {}

  /**
   * Verifies the checksums of an SST file, and ignores other files. The checksum that is sent with a copy can't reveal
   * existing damage, because it is computed from the damaged bytes.
   *
   * @throws io.balsa.raft.model.DataCorruptionException if a checksum doesn't match
   */
  public static void verify(Path file) {
    if (!file.getFileName().toString().endsWith(TABLE)) {
      return;
    }
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.toString());
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't copy " + file, e);
    }
  }
}
