package io.balsa.examples.process;

import io.balsa.kv.state.store.FileTree;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;

/** Operations on directory trees. */
public final class Trees {
  private Trees() {}

  public static Path temporary(String prefix) {
    try {
      return Files.createTempDirectory(prefix);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates the directory and missing parents. */
  public static Path create(Path dir) {
    try {
      return Files.createDirectories(dir);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Locks a file until the returned channel is closed. Creates the file and its directory if necessary.
   *
   * @throws ExampleException with the refusal if another process holds the lock
   */
  public static FileChannel lock(Path dir, String name, String refusal) {
    try {
      FileChannel channel =
          FileChannel.open(
              create(dir).resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() == null) {
        channel.close();
        throw new ExampleException(refusal);
      }
      return channel;
    } catch (IOException e) {
      throw new ExampleException("can't use " + dir + ": " + e, e);
    }
  }

  /** Returns the total size of all files in the directory. */
  public static long bytes(Path dir) {
    try (Stream<Path> paths = Files.walk(dir)) {
      return paths.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the directory and its content, if it exists. */
  public static void delete(Path dir) {
    try {
      FileTree.delete(dir);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the directory's content but not the directory, which may be a mount point. */
  public static void deleteContents(Path dir) {
    try (Stream<Path> children = Files.list(dir)) {
      children.toList().forEach(Trees::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
