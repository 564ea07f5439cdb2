package io.balsa.raft.storage.rocksdb.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Manipulates the files of a store. */
final class Directories {
  private Directories() {}

  /** Copies the current files, as a crash without data loss would leave them. */
  static Path image(Path source, Path target) throws IOException {
    Files.createDirectories(target);
    for (Path file : files(source)) {
      Path copy = target.resolve(file.getFileName());
      Path linked = copy.resolveSibling(copy.getFileName().toString().replace(".wal", ".log"));
      if (!linked.equals(copy) && Files.exists(linked) && Files.notExists(copy)) {
        Files.createLink(copy, linked);
      } else {
        Files.write(copy, Files.readAllBytes(file));
      }
    }
    return target;
  }

  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  /** Returns the files with this suffix, ordered by name. */
  static List<Path> files(Path directory, String suffix) throws IOException {
    return files(directory).stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  /** The newest write-ahead log. */
  static Path wal(Path directory) throws IOException {
    List<Path> files = files(directory, ".log");
    return files.get(files.size() - 1);
  }

  static void delete(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.delete(file);
    }
    Files.delete(directory);
  }
}
