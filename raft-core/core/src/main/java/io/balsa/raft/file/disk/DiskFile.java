package io.balsa.raft.file.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file. Several threads may read concurrently, but only one thread at a time may write. */
public interface DiskFile extends Closeable {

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
