package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * How a member stores its data.
 *
 * @param walDir the directory of the Raft log; empty for a directory in the data directory
 * @param flushesLog false if acknowledged writes may be lost in a power failure
 */
public record StorageSettings(Optional<Path> walDir, boolean flushesLog) {

  static StorageSettings of(Flags flags, Path dataDir) {
    Optional<Path> walDir = flags.given("wal-dir").map(Path::of);
    if (walDir.isPresent() && isSame(walDir.get(), dataDir)) {
      throw new UsageException("--wal-dir and --data-dir must be different directories");
    }
    return new StorageSettings(walDir, !flags.isOn("unsafe-no-fsync"));
  }

  private static boolean isSame(Path a, Path b) {
    return a.toAbsolutePath().normalize().equals(b.toAbsolutePath().normalize());
  }
}
