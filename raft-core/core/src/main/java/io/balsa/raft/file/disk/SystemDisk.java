package io.balsa.raft.file.disk;

import io.balsa.raft.spi.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

record SystemDisk(boolean flushes) implements Disk {

  @Override
  public Disk.File open(Path file, Access access) throws IOException {
    Set<OpenOption> options =
        switch (access) {
          case READ -> Set.of(StandardOpenOption.READ);
          case WRITE -> Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
          case CREATE ->
              Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
          case TRUNCATE ->
              Set.of(
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE,
                  StandardOpenOption.CREATE,
                  StandardOpenOption.TRUNCATE_EXISTING);
        };
    return new SystemFile(PrivateFiles.open(file, options), flushes);
  }

  @Override
  public boolean isNearlyFull(Path directory) {
    java.io.File volume = directory.toFile();
    return volume.getUsableSpace() < Math.min(volume.getTotalSpace() / 5, 4L << 30);
  }

  private record SystemFile(FileChannel channel, boolean flushes) implements Disk.File {
    /** The JDK copies a heap buffer through native memory of the same size, which each thread then keeps. */
    private static final int HEAP_BYTES_MAX = 256 << 10;

    @Override
    public int read(ByteBuffer into, long offset) throws IOException {
      int limit = limitToPiece(into);
      try {
        return channel.read(into, offset);
      } finally {
        into.limit(limit);
      }
    }

    @Override
    public int write(ByteBuffer from, long offset) throws IOException {
      int limit = limitToPiece(from);
      try {
        return channel.write(from, offset);
      } finally {
        from.limit(limit);
      }
    }

    /** Returns the former limit. */
    private static int limitToPiece(ByteBuffer buffer) {
      int limit = buffer.limit();
      if (!buffer.isDirect() && buffer.remaining() > HEAP_BYTES_MAX) {
        buffer.limit(buffer.position() + HEAP_BYTES_MAX);
      }
      return limit;
    }

    @Override
    public void force() throws IOException {
      if (flushes) {
        channel.force(false); // fdatasync, which also makes a new file size durable
      }
    }

    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return stat(file).isPresent(); // unlike Files.exists(), reports I/O errors
  }

  @Override
  public Optional<Stat> stat(Path file) throws IOException {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return Optional.of(new Stat(Objects.requireNonNullElse(found.fileKey(), ""), found.size()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public boolean isDirectory(Path path) {
    return Files.isDirectory(path);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath();
    Path parent = absolute.getParent();
    boolean exists = Files.isDirectory(absolute);
    // The name of an existing directory may not be durable, because the process that created the
    // directory may have crashed. Its parent is therefore flushed, too, unless this process can't
    // write to the parent.
    if (parent == null || (exists && !Files.isWritable(parent))) {
      return;
    }
    createDirectories(parent);
    if (!exists) {
      PrivateFiles.createDirectories(absolute);
    }
    force(parent);
  }

  @Override
  public void createDirectory(Path parent, String name) throws IOException {
    PrivateFiles.createDirectories(parent.resolve(name).toAbsolutePath());
    force(parent);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public boolean tryLink(Path existing, Path link) throws IOException {
    try {
      Files.createLink(link, existing);
      return true;
    } catch (UnsupportedOperationException | FileSystemException e) {
      // Treats each such failure as "can't link", because the JDK hides the errno. The caller then
      // copies the file, which reveals any other problem.
      return false;
    }
  }

  @Override
  public void delete(Path file) throws IOException {
    Files.delete(file);
  }

  @Override
  public void deleteAll(Path root) throws IOException {
    if (Files.notExists(root)) {
      return;
    }
    List<Path> deepestFirst;
    try (Stream<Path> tree = Files.walk(root)) {
      deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    for (Path path : deepestFirst) {
      Files.deleteIfExists(path);
    }
  }

  @Override
  public void force(Path directory) throws IOException {
    if (!flushes) {
      return;
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /*
   * POSIX releases a process's lock on a file as soon as the process closes any channel to this file. A second attempt
   * to lock the directory from this process must therefore not open the lock file: closing the second channel would
   * release the existing lock.
   */
  private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

  @Override
  public Optional<Closeable> lock(Path file) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    Path realPath = directory == null ? file : directory.toRealPath().resolve(file.getFileName());
    if (!LOCKED.add(realPath)) {
      return Optional.empty();
    }
    boolean locked = false;
    try {
      FileChannel channel =
          PrivateFiles.open(file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE));
      try {
        locked = channel.tryLock() != null; // released when the channel is closed
        return locked ? Optional.of(() -> unlock(channel, realPath)) : Optional.empty();
      } catch (OverlappingFileLockException e) {
        return Optional.empty(); // locked by other code in this process
      } finally {
        if (!locked) {
          channel.close();
        }
      }
    } finally {
      if (!locked) {
        LOCKED.remove(realPath);
      }
    }
  }

  private static void unlock(FileChannel channel, Path realPath) throws IOException {
    if (channel.isOpen()) {
      channel.close();
      LOCKED.remove(realPath);
    }
  }
}
