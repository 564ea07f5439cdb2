package io.balsa.kv.model;

/**
 * Derives the limits of everything that a member keeps on its disk from the quota, the size of the volume, and the data that exists
 * (decision 71). All sizes are bytes. Immutable.
 *
 * @param quotaBytes the limit of the keys and their history; 0 or less for none
 * @param volumeBytes the size of the file system; {@link Long#MAX_VALUE} if it is unknown
 * @param storedBytes the keys and the history that are in the files now
 */
public record DiskPlan(long quotaBytes, long volumeBytes, long storedBytes) {
  private static final long MIB = 1 << 20;

  /** The amount of deleted data that isn't worth the work of freeing it, unless the quota or the free space is small. */
  public static final long NEGLIGIBLE_BYTES = 16 * MIB;

  /** The size for which a store without a quota is planned. */
  private static final long UNLIMITED_BYTES = 8192 * MIB;

  /**
   * The amount of deleted data that is always tolerated. It exceeds the size that empty memtables report, so that an idle store
   * is never rewritten.
   */
  private static final long DEAD_BYTES_MIN = 8 << 10;

  /** The reserve of an empty store: room to flush all memtables, and for two segments of the log. */
  private static final long RESERVE_BYTES_MIN = 64 * MIB;

  /** What one compaction of RocksDB writes before it deletes its input. */
  private static final long REWRITE_BYTES = 128 * MIB;

  /**
   * The minimum store size from which {@link #pressureBytes} is computed, because the log of a smaller store can grow just as
   * fast.
   */
  private static final long PRESSURE_STORE_BYTES = 1024 * MIB;

  /** The plan of an empty store. */
  public DiskPlan(long quotaBytes, long volumeBytes) {
    this(quotaBytes, volumeBytes, 0);
  }

  private long dataBytes() {
    return quotaBytes > 0 ? Math.min(quotaBytes, Long.MAX_VALUE / 8) : UNLIMITED_BYTES;
  }

  /** The limit of the Raft log, which must outlast the transfer of a snapshot. */
  public long logBytes(boolean underPressure) {
    long usual = Math.min(volumeBytes / 8, Math.max(256 * MIB, dataBytes() / 2));
    return underPressure ? Math.min(usual / 4, 32 * MIB) : usual;
  }

  /**
   * The size of a log segment. With smaller segments, more flushes would have to switch to a new file. With larger ones, compaction would
   * free space later. The reserve must hold several, because a deletion may need a new one.
   */
  public long segmentBytes() {
    return Math.max(64 << 10, Math.min(16 * MIB, Long.highestOneBit(reserveBytes() / 4)));
  }

  /** The free space that is kept for deletions, compactions, and the rewriting of files. It grows with the data. */
  public long reserveBytes() {
    return reserveFor(storedBytes);
  }

  private long reserveFor(long bytes) {
    long smallStore = Math.min(REWRITE_BYTES, RESERVE_BYTES_MIN + bytes);
    return Math.min(volumeBytes / 8, Math.max(smallStore, Math.min(bytes, dataBytes()) / 4));
  }

  /**
   * The free space up to which a member is short of space. The threshold is higher during a shortage (hysteresis), or the next
   * put would start the shortage again.
   */
  public long shortageBytes(boolean isShort) {
    return reserveBytes() + (isShort ? reserveBytes() / 4 : 0);
  }

  /**
   * The free space below which the disk is under pressure. The threshold is higher under pressure (hysteresis), because the log
   * grows again when the pressure ends.
   */
  public long pressureBytes(boolean underPressure) {
    return (underPressure ? 3 : 2) * reserveFor(Math.max(storedBytes, PRESSURE_STORE_BYTES));
  }

  /** The removed history that may stay in the files. It grows with the live data, which must be rewritten to free it. */
  public long deadBytes(long liveBytes, boolean underPressure) {
    long usual = Math.min(dataBytes() / 4, Math.max(NEGLIGIBLE_BYTES, liveBytes / 2));
    return Math.max(DEAD_BYTES_MIN, underPressure ? usual / 8 : usual);
  }

  /**
   * The volume that a full store needs. A member that receives a snapshot holds two copies of the live and dead data: its old state
   * and its new one. The rest is for the log and the reserve.
   */
  public long advisedVolumeBytes() {
    return Math.max(512 * MIB, 4 * dataBytes());
  }

  @Override
  public String toString() {
    return "log %d MiB, removed history %d MiB, reserve %d to %d MiB"
        .formatted(
            logBytes(false) / MIB,
            deadBytes(dataBytes(), false) / MIB,
            reserveBytes() / MIB,
            reserveFor(dataBytes()) / MIB);
  }
}
