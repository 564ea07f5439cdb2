package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.DiskFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * A file of fixed size on a simulated disk. A power failure can lose all writes that haven't been flushed. Not
 * thread-safe.
 */
final class SectorFile implements DiskFile {
  private static final int SECTOR_BYTES = 512;

  private byte[] cache;
  private byte[] durable;

  SectorFile(int bytes) {
    cache = new byte[(bytes + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES];
    durable = cache.clone();
  }

  private SectorFile(SectorFile other) {
    cache = other.cache.clone();
    durable = other.durable.clone();
  }

  /** Returns a copy with the same content. */
  SectorFile copy() {
    return new SectorFile(this);
  }

  /**
   * Makes the data before the end position durable. Data beyond that position was written after the flush had started,
   * so the flush doesn't cover it.
   */
  void forceThrough(int end) {
    System.arraycopy(cache, 0, durable, 0, end);
  }

  /**
   * Simulates a power failure. Each sector that was written but not flushed keeps its old content, gets its new
   * content, or is torn, so that only its beginning or its end is new. The outcome is chosen for each sector
   * independently, because disks reorder writes.
   */
  void losePower(SplittableRandom random, boolean keepsUnsynced) {
    for (int at = 0; at < cache.length && keepsUnsynced; at += SECTOR_BYTES) {
      int first = mismatch(at);
      if (first >= 0) {
        persistPartially(at, first, random);
      }
    }
    cache = durable.clone();
  }

  /**
   * Returns the first position in the sector at which the cached and the durable content differ, or -1 if they are
   * equal.
   */
  private int mismatch(int sectorAt) {
    int at =
        Arrays.mismatch(
            cache, sectorAt, sectorAt + SECTOR_BYTES, durable, sectorAt, sectorAt + SECTOR_BYTES);
    return at < 0 ? -1 : sectorAt + at;
  }

  private void persistPartially(int sectorAt, int firstNew, SplittableRandom random) {
    int sectorEnd = sectorAt + SECTOR_BYTES;
    int tearPosition = random.nextInt(firstNew, sectorEnd);
    switch (random.nextInt(4)) {
      case 0, 1 -> System.arraycopy(cache, sectorAt, durable, sectorAt, SECTOR_BYTES);
      case 2 -> System.arraycopy(cache, sectorAt, durable, sectorAt, tearPosition - sectorAt);
      default -> {
        if (random.nextBoolean()) {
          System.arraycopy(cache, tearPosition, durable, tearPosition, sectorEnd - tearPosition);
        }
      }
    }
  }

  @Override
  public int read(ByteBuffer into, long position) {
    if (position >= cache.length) {
      return -1;
    }
    int count = (int) Math.min(into.remaining(), cache.length - position);
    into.put(cache, (int) position, count);
    return count;
  }

  @Override
  public int write(ByteBuffer from, long position) {
    int count = from.remaining();
    from.get(cache, (int) position, count);
    return count;
  }

  @Override
  public long size() {
    return cache.length;
  }

  @Override
  public void force() {
    forceThrough(cache.length);
  }

  @Override
  public void close() {
    cache = new byte[0];
    durable = cache;
  }
}
