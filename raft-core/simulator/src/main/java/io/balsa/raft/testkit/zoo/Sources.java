package io.balsa.raft.testkit.zoo;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads files of Balsa's repository, which it finds from the system property {@code balsa.home}, or else from the working
 * directory.
 */
final class Sources {
  private static final List<String> ROOTS =
      List.of(
          "raft-core/core/src/main/java/io/balsa/raft",
          "raft-core/archive/src/main/java/io/balsa/raft",
          "raft-core/server/src/main/java/io/balsa/raft",
          "raft-core/objects/src/main/java/io/balsa/raft",
          "raft-core/testkit/src/main/java/io/balsa/raft",
          "raft-core/simulator/src/main/java/io/balsa/raft",
          "raft-transport-netty/src/main/java/io/balsa/raft",
          "kvstore/api/src/main/java/io/balsa/kv",
          "kvstore/engine/src/main/java/io/balsa/kv",
          "kvstore/server/src/main/java/io/balsa/kv");

  private Sources() {}

  /** Returns a source file by its path below {@code io/balsa/raft} or {@code io/balsa/kv}. */
  static String read(String file) {
    List<Path> paths =
        ROOTS.stream()
            .map(root -> repository().resolve(root).resolve(file))
            .filter(Files::exists)
            .toList();
    if (paths.size() != 1) {
      throw new IllegalStateException("expected one source file " + file + ", but found " + paths);
    }
    return text(paths.get(0));
  }

  /** Returns the texts in a directory of the repository, in the order of their file names. */
  static List<String> readAll(String directory) {
    File[] files = repository().resolve(directory).toFile().listFiles();
    return files == null
        ? List.of()
        : Stream.of(files).sorted().map(file -> text(file.toPath())).toList();
  }

  private static Path repository() {
    Path start = Path.of(System.getProperty("balsa.home", "")).toAbsolutePath();
    for (Path path = start; path != null; path = path.getParent()) {
      if (Files.exists(path.resolve(ROOTS.get(0)))) {
        return path;
      }
    }
    throw new IllegalStateException(
        "can't find the sources; set -Dbalsa.home to the repository's root");
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
