package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A write-through cache of the newest versions of recently used keys. A put to a cached key needs no store lookup, which is
 * otherwise the largest part of its cost. Thread-safe.
 *
 * <p>The cache also keeps the value of a key once a client has read it or a watcher has requested its previous values.
 * Further writes replace this value. Keys that are only written use no memory for values (decision 42).
 *
 * <p>The apply thread updates the cache with each write, before it publishes the write. A cached version is therefore at
 * least as new as any published state. If its revision is part of such a state, it is the key's version in this state.
 */
public final class VersionCache {
  /** Represents a key that doesn't exist. Compared by identity. */
  public static final VersionRow ABSENT = new VersionRow(HistoryPosition.NONE, 0, 0, 0, null);

  /** The base-2 logarithm of the maximum number of shards, each of which has its own lock. */
  private static final int SHARD_BITS = 4;

  private static final int SLOTS_MIN = VersionShard.SLOTS_MIN << SHARD_BITS;
  private static final int SLOTS_MAX = 1 << 24;

  /** The size of a slot with a key of 50 bytes. */
  private static final int SLOT_BYTES = 112;

  private final VersionShard[] shards;

  /** @param slotsMax the number of keys to which the cache grows, a power of two */
  public VersionCache(int slotsMax, long valueBytesMax) {
    int count = Math.max(1, Math.min(1 << SHARD_BITS, slotsMax / VersionShard.SLOTS_MIN));
    shards = new VersionShard[count];
    Arrays.setAll(shards, shard -> new VersionShard(slotsMax / count, valueBytesMax / count));
  }

  /** Returns the number of keys that fit into this memory: 262,144 with the default heap. */
  public static int slotsFor(long bytes) {
    long slots = Long.highestOneBit(bytes / SLOT_BYTES);
    return (int) Math.max(SLOTS_MIN, Math.min(SLOTS_MAX, slots));
  }

  // ---- The apply thread

  /** Returns a key's newest version without its value, {@link #ABSENT} if the key doesn't exist, or null if it isn't cached. */
  public @Nullable VersionRow get(byte[] row) {
    int checksum = checksum(row);
    return shardOf(checksum).get(row, checksum);
  }

  /** Caches the result of a lookup in the store; {@link #ABSENT} if the key doesn't exist. */
  public void put(byte[] row, VersionRow version) {
    int checksum = checksum(row);
    shardOf(checksum).put(row, checksum, version);
  }

  /** Records a put. Returns the replaced value; null if it isn't cached. */
  public @Nullable ByteString onPut(byte[] row, VersionRow version, ByteString value) {
    int checksum = checksum(row);
    return shardOf(checksum).write(row, checksum, version, value);
  }

  /** Records a deletion. Returns the deleted value; null if it isn't cached. */
  public @Nullable ByteString onDelete(byte[] row, HistoryPosition position) {
    int checksum = checksum(row);
    return shardOf(checksum).write(row, checksum, new VersionRow(position, 0, 0, 0, null), null);
  }

  void forget(byte[] row) {
    int checksum = checksum(row);
    shardOf(checksum).forget(row, checksum);
  }

  // ---- Readers of published states

  /**
   * Returns a key's version at a published revision; null if the key's row must be read. The version lacks its value only
   * if the value is neither cached nor part of that row.
   */
  public @Nullable VersionRow read(byte[] row, long revision) {
    int checksum = checksum(row);
    return shardOf(checksum).read(row, checksum, revision);
  }

  /** Returns the value of a version; null if it isn't cached. */
  public @Nullable ByteString value(byte[] row, HistoryPosition position) {
    int checksum = checksum(row);
    return shardOf(checksum).value(row, checksum, position);
  }

  /**
   * Requests that a key's value be cached: this one if it is still the newest, otherwise the next one.
   *
   * @param version the key's version at the published {@code revision}
   */
  public void offer(byte[] row, VersionRow version, ByteString value, long revision) {
    int checksum = checksum(row);
    shardOf(checksum).offer(row, checksum, version, value, revision);
  }

  /** Like {@link #offer}, but has no effect if the key isn't cached. */
  public void keep(byte[] row, HistoryPosition position, ByteString value) {
    int checksum = checksum(row);
    shardOf(checksum).keep(row, checksum, position, value);
  }

  /** Whether the key's value can probably be cached without evicting another one. */
  public boolean hasRoomFor(byte[] row) {
    int checksum = checksum(row);
    return shardOf(checksum).hasRoomFor(row, checksum);
  }

  /** The off-heap memory that has been allocated for values. */
  public long valueBytes() {
    return Arrays.stream(shards).mapToLong(VersionShard::valueBytes).sum();
  }

  private static int checksum(byte[] row) {
    CRC32C crc = new CRC32C();
    crc.update(row, 0, row.length);
    int checksum = (int) crc.getValue();
    return checksum == VersionShard.FREE ? 1 : checksum;
  }

  /** Returns the shard for a key's checksum. Uses the high bits, because the low ones select the set within the shard. */
  private VersionShard shardOf(int checksum) {
    return shards[(checksum >>> (Integer.SIZE - SHARD_BITS)) & (shards.length - 1)];
  }
}
