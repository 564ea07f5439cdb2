package io.balsa.kv.state.store;

import io.balsa.raft.storage.rocksdb.RocksFailures;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Opens database files for copying. Stateless and thread-safe. */
final class ChecksummedFiles {
  private static final String TABLE = ".sst";

  private ChecksummedFiles() {}

  /**
   * Opens a file. The checksums of an SST file are verified first. The checksum that is sent with a copy can't reveal
   * existing damage, because it is computed from the damaged bytes.
   *
   * @throws io.balsa.raft.model.DataCorruptionException if a checksum doesn't match
   */
  static InputStream open(Path file) throws IOException {
    if (file.getFileName().toString().endsWith(TABLE)) {
      verify(file);
    }
    return Files.newInputStream(file);
  }

  private static void verify(Path table) {
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(table.toString());
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't copy " + table, e);
    }
  }
}
