package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Wraps a disk, and lets a subclass inject a fault before each call. If a flush of a {@link MemoryDisk} fails, the
 * unflushed data never becomes durable, although the next flush reports success.
 */
public abstract class InterceptedDisk implements Disk {
  /** The kinds of calls. */
  protected enum Call {
    INSPECT,
    READ,
    CREATE,
    /** A write within the file. */
    WRITE,
    /** A write beyond the end of the file. */
    EXTEND,
    FORCE,
    /** Any other call that may change something. */
    CHANGE;

    public boolean isChange() {
      return this != INSPECT && this != READ;
    }
  }

  private final Disk disk;

  protected InterceptedDisk(Disk disk) {
    this.disk = disk;
  }

  /** Throws an exception if the call must fail. Returns whether a read or write must transfer fewer bytes. */
  protected abstract boolean intercept(Call call) throws IOException;

  @Override
  public Executor background() {
    return disk.background();
  }

  @Override
  public Disk.File open(Path file, Access access) throws IOException {
    intercept(
        switch (access) {
          case READ -> Call.INSPECT;
          case WRITE -> Call.CHANGE;
          case CREATE, TRUNCATE -> disk.exists(file) ? Call.CHANGE : Call.CREATE;
        });
    return new InterceptedFile(disk.open(file, access));
  }

  @Override
  public boolean exists(Path file) throws IOException {
    intercept(Call.INSPECT);
    return disk.exists(file);
  }

  /** Never injects a fault, because a real kernel answers this call from memory for files that are in use. */
  @Override
  public Optional<Stat> stat(Path file) throws IOException {
    return disk.stat(file);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    intercept(Call.INSPECT);
    return disk.list(directory);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    intercept(Call.CHANGE);
    disk.createDirectories(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    intercept(Call.CHANGE);
    disk.rename(from, to);
  }

  @Override
  public void delete(Path file) throws IOException {
    intercept(Call.CHANGE);
    disk.delete(file);
  }

  @Override
  public void deleteAll(Path root) throws IOException {
    intercept(Call.CHANGE);
    disk.deleteAll(root);
  }

  @Override
  public void force(Path directory) throws IOException {
    intercept(Call.FORCE);
    disk.force(directory);
  }

  @Override
  public Optional<Closeable> lock(Path file) throws IOException {
    intercept(Call.CHANGE);
    return disk.lock(file);
  }

  private final class InterceptedFile implements Disk.File {
    private final Disk.File file;

    InterceptedFile(Disk.File file) {
      this.file = file;
    }

    @Override
    public int read(ByteBuffer into, long offset) throws IOException {
      boolean isShort = intercept(Call.READ);
      return transfer(into, isShort, part -> file.read(part, offset));
    }

    @Override
    public int write(ByteBuffer from, long offset) throws IOException {
      boolean isShort =
          intercept(offset + from.remaining() > file.size() ? Call.EXTEND : Call.WRITE);
      return transfer(from, isShort, part -> file.write(part, offset));
    }

    @Override
    public void force() throws IOException {
      try {
        intercept(Call.FORCE);
      } catch (IOException e) {
        if (file instanceof MemoryFile cached) {
          cached.failForce();
        }
        throw e;
      }
      file.force();
    }

    @Override
    public long size() throws IOException {
      intercept(Call.INSPECT);
      return file.size();
    }

    @Override
    public void close() throws IOException {
      file.close();
      intercept(Call.INSPECT);
    }
  }

  private interface Transfer {
    int transfer(ByteBuffer part) throws IOException;
  }

  private static int transfer(ByteBuffer buffer, boolean isShort, Transfer transfer)
      throws IOException {
    if (!isShort || buffer.remaining() < 2) {
      return transfer.transfer(buffer);
    }
    int limit = buffer.limit();
    buffer.limit(buffer.position() + buffer.remaining() / 2);
    try {
      return transfer.transfer(buffer);
    } finally {
      buffer.limit(limit);
    }
  }
}
