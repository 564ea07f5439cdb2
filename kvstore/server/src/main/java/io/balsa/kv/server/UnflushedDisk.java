package io.balsa.kv.server;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A disk that never flushes, for {@code --unsafe-no-fsync}. Data survives a crash of the process, but not a power
 * failure or a crash of the operating system.
 */
record UnflushedDisk(Disk disk) implements Disk {

  private record UnflushedFile(DiskFile file) implements DiskFile {
    @Override
    public int read(ByteBuffer into, long offset) throws IOException {
      return file.read(into, offset);
    }

    @Override
    public int write(ByteBuffer from, long offset) throws IOException {
      return file.write(from, offset);
    }

    @Override
    public void force() {}

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  @Override
  public DiskFile open(Path file, Access access) throws IOException {
    return new UnflushedFile(disk.open(file, access));
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return disk.exists(file);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return disk.list(directory);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    disk.createDirectories(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(Path file) throws IOException {
    disk.delete(file);
  }

  @Override
  public void deleteAll(Path root) throws IOException {
    disk.deleteAll(root);
  }

  @Override
  public void force(Path directory) {}

  @Override
  public Optional<Closeable> lock(Path file) throws IOException {
    return disk.lock(file);
  }
}
