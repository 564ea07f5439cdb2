package io.balsa.raft.file.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * A file system. Thread-safe.
 *
 * <p>All changes survive a crash of the process, but only flushed changes are certain to survive a power failure.
 * {@link File#force} flushes the content of a file, and {@link #force} flushes the names in a directory. Of the
 * changes that weren't flushed, any subset may survive.
 */
public interface Disk {

  /** How to open a file. */
  enum Access {
    READ,
    /** Opens an existing file for reading and writing. */
    WRITE,
    /** Opens or creates a file for reading and writing. */
    CREATE,
    /** Creates or truncates a file for reading and writing. */
    TRUNCATE
  }

  /**
   * The attributes of a file.
   *
   * @param key identifies the file while it is open, like an inode number. Equal for all files if the file system can't tell
   */
  record Stat(Object key, long sizeBytes) {}

  /** Returns the file system of this machine. It creates files and directories for their owner alone. */
  static Disk ofSystem() {
    return new SystemDisk(true);
  }

  /**
   * Like {@link #ofSystem}, but nothing is ever flushed. Only for temporary data: after a power failure, a group with its
   * log on this disk can lose committed entries or elect two leaders.
   */
  static Disk ofSystemWithoutFlush() {
    return new SystemDisk(false);
  }

  File open(Path file, Access access) throws IOException;

  /** Returns whether the file or directory exists. Throws an exception if an I/O error prevents the check. */
  boolean exists(Path file) throws IOException;

  /** Returns whether less than a fifth of the directory's volume is free, and less than 4 GiB. False if that is unknown. */
  default boolean isNearlyFull(Path directory) {
    return false;
  }

  /** Returns the attributes of a file without opening it; empty if it doesn't exist. */
  Optional<Stat> stat(Path file) throws IOException;

  /** Returns whether the path is a directory; false if that can't be determined. */
  default boolean isDirectory(Path path) {
    try {
      var _ = list(path);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the sorted names of a directory's files and subdirectories. */
  List<String> list(Path directory) throws IOException;

  /** Creates the directory and its parents. Their names are durable on return, even if they already existed. */
  void createDirectories(Path directory) throws IOException;

  /** Like {@link #createDirectories}, for a parent whose name is known to be durable. Saves a flush for each of its ancestors. */
  default void createDirectory(Path parent, String name) throws IOException {
    createDirectories(parent.resolve(name));
  }

  /**
   * Renames a file atomically, replacing any file with the new name.
   *
   * @throws java.nio.file.AtomicMoveNotSupportedException if the names are on different volumes
   */
  void rename(Path from, Path to) throws IOException;

  /** Creates a hard link to a file. Returns false if that is impossible, as between file systems. By default, it always is. */
  default boolean tryLink(Path existing, Path link) throws IOException {
    return false;
  }

  void delete(Path file) throws IOException;

  /** Deletes a file, or a directory with its content, if it exists. */
  void deleteAll(Path root) throws IOException;

  /** Flushes the directory, which makes all previous creations, renames and deletions of files in it durable. */
  void force(Path directory) throws IOException;

  /** Locks a file, and creates it if necessary. Close the result to unlock it. Returns empty if already locked. */
  Optional<Closeable> lock(Path file) throws IOException;

  /** Returns a random id for a new store, which tells its files from those of all other stores. */
  default long newStoreId() {
    return new SecureRandom().nextLong();
  }

  /** Returns the executor that preallocates and verifies files, which is rare. By default, each task gets a new thread. */
  default Executor background() {
    return task -> {
      Thread thread = new Thread(task, "balsa-log-spare");
      thread.setDaemon(true);
      thread.start();
    };
  }

  /** Reads a small file completely. */
  default byte[] read(Path file) throws IOException {
    try (File opened = open(file, Access.READ)) {
      ByteBuffer content = ByteBuffer.allocate(Math.toIntExact(opened.size()));
      opened.readFully(content, 0);
      return Arrays.copyOf(content.array(), content.position());
    }
  }

  /**
   * Replaces a small file atomically and durably. After an exception, the file has either the old or the new content. A
   * temporary file {@code NAME.tmp} may remain, and can be ignored.
   */
  default void replace(Path directory, String name, byte[] content) throws IOException {
    Path temporary = directory.resolve(name + ".tmp");
    try (File file = open(temporary, Access.TRUNCATE)) {
      file.writeFully(ByteBuffer.wrap(content), 0);
      file.force();
    }
    rename(temporary, directory.resolve(name));
    force(directory);
  }

  /** An open file. Several threads may read concurrently, but only one thread at a time may write. */
  interface File extends Closeable {

    /** Reads at least one byte, unless the buffer is full. Returns the number of bytes, or -1 at the end of the file. */
    int read(ByteBuffer into, long offset) throws IOException;

    /** Writes at least one byte, and returns the number of bytes written. */
    int write(ByteBuffer from, long offset) throws IOException;

    /** Makes the content and size durable. Don't retry after an exception: the retry could succeed despite lost data. */
    void force() throws IOException;

    long size() throws IOException;

    /** Fills the buffer, or reads to the end of the file. */
    default void readFully(ByteBuffer into, long offset) throws IOException {
      long at = offset;
      while (into.hasRemaining()) {
        int count = read(into, at);
        if (count < 0) {
          return;
        }
        at += count;
      }
    }

    default void writeFully(ByteBuffer from, long offset) throws IOException {
      long at = offset;
      while (from.hasRemaining()) {
        at += write(from, at);
      }
    }
  }
}
