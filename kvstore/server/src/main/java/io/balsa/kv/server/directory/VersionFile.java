package io.balsa.kv.server.directory;

import io.balsa.kv.model.StoreVersion;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code version}, with the store version that a member's cluster has finalized. An older build reads it before it
 * changes a file. If it is missing or damaged, the log and the state refuse that build instead. Thread-safe.
 */
public final class VersionFile {
  private static final Logger log = LoggerFactory.getLogger(VersionFile.class);
  private static final String NAME = "version";

  private final Disk disk;
  private final Path files;
  private int recorded = StoreVersion.FIRST;

  VersionFile(Disk disk, Path files) {
    this.disk = disk;
    this.files = files;
  }

  /** @throws UnsupportedFormatException if this build is too old for the files */
  void requireSupported() throws IOException {
    int version = read();
    if (version > StoreVersion.supported()) {
      throw StoreVersion.tooNew("the data in " + files, version);
    }
  }

  private int read() throws IOException {
    Path file = files.resolve(NAME);
    String text = disk.exists(file) ? new String(disk.read(file), StandardCharsets.US_ASCII) : "";
    return text.matches("\\d{1,3}\n") ? Integer.parseInt(text.strip()) : StoreVersion.FIRST;
  }

  /** Records a version, unless the file has a newer one, as during a replay of the log. Blocks only at the first call with a version. */
  public synchronized void raise(int version) {
    if (version > recorded) {
      recorded = version;
      try {
        if (version > read()) {
          disk.replace(files, NAME, (version + "\n").getBytes(StandardCharsets.US_ASCII));
        }
      } catch (IOException e) {
        log.warn("can't record the store version in {}; trying again at the next start", files, e);
      }
    }
  }
}
