package io.balsa.kv.snapshot;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Computes a CRC-32C for each 64 KiB block of a stream, to locate damaged blocks. Not thread-safe. */
final class BlockChecksums {
  static final int BLOCK_BYTES = 64 * 1024;

  private final CRC32C crc = new CRC32C();
  private ByteBuffer sums = ByteBuffer.allocate(1024);
  private int blockPosition;

  /** Returns the size of the checksums for a stream: 4 bytes for each block, including a partial last one. */
  static long bytesFor(long streamBytes) {
    return Integer.BYTES * ((streamBytes + BLOCK_BYTES - 1) / BLOCK_BYTES);
  }

  void update(byte[] bytes, int from, int count) {
    int at = from;
    while (at < from + count) {
      int length = Math.min(BLOCK_BYTES - blockPosition, from + count - at);
      crc.update(bytes, at, length);
      blockPosition += length;
      at += length;
      if (blockPosition == BLOCK_BYTES) {
        endBlock();
      }
    }
  }

  private void endBlock() {
    if (!sums.hasRemaining()) {
      sums = ByteBuffer.allocate(2 * sums.capacity()).put(sums.flip());
    }
    sums.putInt((int) crc.getValue());
    crc.reset();
    blockPosition = 0;
  }

  /** Ends the current block and returns all checksums. */
  byte[] finish() {
    if (blockPosition > 0) {
      endBlock();
    }
    return Arrays.copyOf(sums.array(), sums.position());
  }

  /** Returns a stream that updates the checksums as it is read. */
  InputStream checksumming(InputStream stream) {
    return new FilterInputStream(stream) {
      @Override
      public int read() throws IOException {
        int value = super.read();
        if (value >= 0) {
          update(new byte[] {(byte) value}, 0, 1);
        }
        return value;
      }

      @Override
      public int read(byte[] into, int from, int count) throws IOException {
        int read = super.read(into, from, count);
        if (read > 0) {
          update(into, from, read);
        }
        return read;
      }

      @Override
      public long skip(long count) throws IOException {
        return Math.max(0, read(new byte[(int) Math.min(count, BLOCK_BYTES)]));
      }

      @Override
      public boolean markSupported() {
        return false;
      }
    };
  }
}
