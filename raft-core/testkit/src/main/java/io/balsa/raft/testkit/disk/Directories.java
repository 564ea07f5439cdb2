package io.balsa.raft.testkit.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Copies and deletes the real directories of durable state machines. */
public final class Directories {
  private static final int ATTEMPTS_MAX = 100;

  private Directories() {}

  /** Replaces the target with a copy of the source. Repeats the copy if a thread of a database has changed the source meanwhile. */
  public static void copy(Path source, Path target) {
    Exception failure = null;
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
      delete(target);
      try {
        SortedMap<Path, Long> before = sizes(source);
        for (Path file : before.keySet()) {
          Files.copy(file, target.resolve(source.relativize(file)));
        }
        if (sizes(source).equals(before)) {
          return;
        }
      } catch (IOException | UncheckedIOException e) {
        failure = e;
      }
    }
    throw new IllegalStateException("can't make a consistent copy of " + source, failure);
  }

  public static void delete(Path directory) {
    try {
      for (Path file : sizes(directory).descendingKeySet()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Lists the directory and all files below it, parents first. */
  private static TreeMap<Path, Long> sizes(Path directory) throws IOException {
    TreeMap<Path, Long> sizes = new TreeMap<>();
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.toList()) {
          sizes.put(file, Files.size(file));
        }
      }
    }
    return sizes;
  }
}
