package io.balsa.kv.snapshot;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/** Computes a CRC-32C for each 64 KiB block of a stream, to locate damaged blocks. Not thread-safe. */
final class BlockChecksums implements Checksum {
  static final int BLOCK_BYTES = 64 * 1024;

  private final CRC32C crc = new CRC32C();
  private ByteBuffer sums = ByteBuffer.allocate(1024);
  private int blockPosition;

  /** Returns the size of the checksums for a stream: 4 bytes for each block, including a partial last one. */
  static long bytesFor(long streamBytes) {
    return Integer.BYTES * ((streamBytes + BLOCK_BYTES - 1) / BLOCK_BYTES);
  }

  @Override
  public void update(int value) {
    update(new byte[] {(byte) value}, 0, 1);
  }

  /** Returns the checksum of the current block. */
  @Override
  public long getValue() {
    return crc.getValue();
  }

  /** Begins a new block. */
  @Override
  public void reset() {
    crc.reset();
    blockPosition = 0;
  }

  @Override
  public void update(byte[] bytes, int from, int count) {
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
    sums.putInt((int) getValue());
    reset();
  }

  /** Ends the current block and returns all checksums. */
  byte[] finish() {
    if (blockPosition > 0) {
      endBlock();
    }
    return Arrays.copyOf(sums.array(), sums.position());
  }
}
