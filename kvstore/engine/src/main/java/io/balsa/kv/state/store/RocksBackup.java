package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.database.ChecksummedFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A backup whose files are hard links in a checkpoint directory. */
record RocksBackup(Path dir) implements StoreBackup {
  @Override
  public List<Part> parts() {
    try {
      return listParts();
    } catch (IOException e) {
      throw new StorageException("can't list the backup in " + dir, e);
    }
  }

  private List<Part> listParts() throws IOException {
    List<Part> parts = new ArrayList<>();
    try (Stream<Path> entries = Files.list(dir)) {
      for (Path file : entries.sorted().toList()) {
        String name = file.getFileName().toString();
        parts.add(new Part(name, Files.size(file), () -> open(file)));
      }
      return parts;
    }
  }

  private static InputStream open(Path file) throws IOException {
    ChecksummedFiles.verify(file);
    return Files.newInputStream(file);
  }

  @Override
  public void close() {
    try {
      Disk.ofSystem().deleteAll(dir);
    } catch (IOException e) {
      throw new StorageException("can't delete the backup in " + dir, e);
    }
  }
}
