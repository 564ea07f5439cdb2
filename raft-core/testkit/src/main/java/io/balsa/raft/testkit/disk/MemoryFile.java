package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.AtomicBoolean;

/** An open file of a {@link MemoryDisk}. */
final class MemoryFile implements Disk.File {
  private static final int PAGE_BYTES = 4 << 10;

  private final MemoryDisk disk;
  private final Inode inode;
  private final boolean writable;
  private final AtomicBoolean closed = new AtomicBoolean();

  MemoryFile(MemoryDisk disk, Inode inode, boolean writable) {
    this.disk = disk;
    this.inode = inode;
    this.writable = writable;
  }

  @Override
  public int read(ByteBuffer into, long offset) throws IOException {
    checkOpen();
    return inode.read(into, offset);
  }

  /** Writes at most to the end of the page, so that a crash can occur between any two pages of a long write. */
  @Override
  public int write(ByteBuffer from, long offset) throws IOException {
    checkOpen();
    if (!writable) {
      throw new IOException("the file is open for reading only");
    }
    int count = (int) Math.min(from.remaining(), PAGE_BYTES - offset % PAGE_BYTES);
    disk.changing(() -> inode.write(from.slice(from.position(), count), offset));
    from.position(from.position() + count);
    return count;
  }

  @Override
  public void force() throws IOException {
    checkOpen();
    if (disk.forceFails()) {
      failForce();
      throw new IOException("Input/output error");
    }
    disk.changing(inode::force);
  }

  /** Simulates a failed flush. After the failure, the pending writes stay in the cache, but never become durable. */
  void failForce() {
    inode.failForce();
  }

  @Override
  public long size() throws IOException {
    checkOpen();
    return inode.size();
  }

  @Override
  public void close() {
    closed.set(true);
  }

  private void checkOpen() throws IOException {
    if (closed.get()) {
      throw new ClosedChannelException();
    }
  }
}
