package io.balsa.kv.testkit.process;

import io.balsa.raft.file.disk.Disk;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.stream.Stream;

/** Operations on files and directory trees, which throw {@link UncheckedIOException}. Stateless. */
public final class Trees {
  private Trees() {}

  /** An operation on files. */
  @FunctionalInterface
  public interface Operation<T> {
    T run() throws IOException;
  }

  /** Returns the result of the operation, for callers that can't handle its failure. */
  public static <T> T unchecked(Operation<T> operation) {
    try {
      return operation.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the repository's root, from {@code balsa.home} or by walking up from the working directory. */
  public static Path repository() {
    Path start = Path.of(System.getProperty("balsa.home", "")).toAbsolutePath();
    for (Path dir = start; dir != null; dir = dir.getParent()) {
      if (Files.exists(dir.resolve("kvstore/pom.xml"))) {
        return dir;
      }
    }
    throw new HarnessException(start + " isn't in a Balsa repository");
  }

  public static Path temporary(String prefix) {
    return unchecked(() -> Files.createTempDirectory(prefix));
  }

  /** Creates the directory and missing parents. */
  public static Path create(Path dir) {
    return unchecked(() -> Files.createDirectories(dir));
  }

  /** Atomically creates or replaces a file that only its owner can read. Creates missing directories. */
  public static Path replace(Path file, String content) {
    Path dir = create(file.resolveSibling("").toAbsolutePath());
    Path draft = unchecked(() -> Files.writeString(Files.createTempFile(dir, "", ".new"), content));
    return unchecked(() -> Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE));
  }

  /**
   * Locks a file until the returned channel is closed. Creates the file and its directory if necessary.
   *
   * @throws HarnessException with the refusal if another process holds the lock
   */
  public static FileChannel lock(Path dir, String name, String refusal) {
    try {
      FileChannel channel =
          FileChannel.open(
              create(dir).resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() == null) {
        channel.close();
        throw new HarnessException(refusal);
      }
      return channel;
    } catch (IOException e) {
      throw new HarnessException("can't use " + dir + ": " + e, e);
    }
  }

  /** Copies a file or a directory without its permissions, and without the files that disappear meanwhile. */
  public static void copy(Path from, Path to) throws IOException {
    String[] names = from.toFile().list();
    if (names != null) {
      Files.createDirectories(to);
      for (String name : names) {
        try {
          copy(from.resolve(name), to.resolve(name));
        } catch (NoSuchFileException renamed) {
          continue;
        }
      }
    } else {
      Files.write(to, Files.readAllBytes(from));
    }
  }

  /** Returns the text of a resource next to the class. */
  public static String resource(Class<?> owner, String name) {
    try (InputStream file = Objects.requireNonNull(owner.getResourceAsStream(name), name)) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the total size of all files in the directory. */
  public static long bytes(Path dir) {
    // Files.walk would fail if a running program deletes a file meanwhile.
    File[] entries = dir.toFile().listFiles();
    return entries == null
        ? dir.toFile().length()
        : Stream.of(entries).mapToLong(entry -> bytes(entry.toPath())).sum();
  }

  /** Deletes the directory and its content, if it exists. */
  public static void delete(Path dir) {
    try {
      Disk.ofSystem().deleteAll(dir);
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
