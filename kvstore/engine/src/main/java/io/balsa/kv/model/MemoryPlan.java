package io.balsa.kv.model;

import io.balsa.raft.model.InvalidConfigException;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Divides a member's memory among all its caches, queues and clients (decision 37). All sizes are bytes. Immutable.
 *
 * @param heapBytes the heap that the member may use
 * @param baseBytes the part of the heap that sizes the caches and queues, also those outside the heap. They fill under any
 *     load. The heap beyond the base only raises the limits of clients (decision 37)
 * @param commandBytes the size of the largest command
 * @param hasArchive whether the member uploads a continuous archive
 */
public record MemoryPlan(long heapBytes, long baseBytes, int commandBytes, boolean hasArchive) {
  private static final long MIB = 1 << 20;

  /** The live objects of an idle member. */
  private static final long IDLE_BYTES = 10 * MIB;

  /** The minimum heap that must remain to be divided among the parts. With less, a member couldn't serve a few dozen clients. */
  private static final long SHARED_BYTES_MIN = 4 * MIB;

  private static final long MEMTABLE_BYTES_MAX = 16 * MIB;

  /** The approximate memory that RocksDB needs for an open file, outside the heap and the block cache. */
  private static final long OPEN_FILE_BYTES = 4 << 10;

  /** The heap size of a lease: about 224 bytes in the leader's queue, and a reserve for the growth of its table. */
  public static final int LEASE_BYTES = 256;

  /** The approximate heap size of an open call. */
  public static final int CALL_BYTES = 4 << 10;

  /** The approximate heap size of a connection with one call. */
  public static final int CONNECTION_BYTES = (8 << 10) + CALL_BYTES;

  /** The heap that a member needs, as a multiple of a command's size. The copies of the command then take a third of the heap. */
  private static final long HEAP_PER_COMMAND = 24;

  private static final long COMMAND_COPIES =
      Arrays.stream(Part.values()).mapToLong(part -> part.commands).sum();

  /** The plan of a member with a heap of 512 MiB and the default limit for requests. */
  public static final MemoryPlan DEFAULT = new MemoryPlan(512 * MIB, 1600 << 10);

  /**
   * A user of the heap. It gets room for some commands of the largest size, a percentage of the remaining base, and a
   * percentage of the heap beyond the base.
   */
  public enum Part {
    RESPONSES(/* commands= */ 1, /* percent= */ 18, /* percentBeyondBase= */ 30),
    REQUESTS(/* commands= */ 2, /* percent= */ 8),
    /** What requests take beyond their size on the wire: their objects, and their decompressed bytes. */
    DECODED_REQUESTS(/* commands= */ 0, /* percent= */ 2, /* percentBeyondBase= */ 6),
    HEADERS(/* commands= */ 0, /* percent= */ 1, /* percentBeyondBase= */ 1),
    WATCHES(/* commands= */ 0, /* percent= */ 5, /* percentBeyondBase= */ 6),
    LEASES(/* commands= */ 0, /* percent= */ 10, /* percentBeyondBase= */ 8),
    /** Users, roles and permissions. */
    USERS(/* commands= */ 0, /* percent= */ 2, /* percentBeyondBase= */ 1),
    TOKENS(/* commands= */ 0, /* percent= */ 1, /* percentBeyondBase= */ 1),
    CONNECTIONS(/* commands= */ 0, /* percent= */ 8, /* percentBeyondBase= */ 8),
    CALLS(/* commands= */ 0, /* percent= */ 9, /* percentBeyondBase= */ 9),
    /** The connections and calls of the ports for metrics. */
    MONITORING(/* commands= */ 0, /* percent= */ 1),
    RAFT_INBOX(/* commands= */ 1, /* percent= */ 2),
    /** Raft's entry cache, which includes the entries that wait for the disk. */
    LOG_ENTRIES(/* commands= */ 1, /* percent= */ 6),
    /** The appends in flight and other messages to peers. The queues of all peers mostly hold the same entries. */
    SEND_QUEUES(/* commands= */ 1, /* percent= */ 4),
    APPLY_BATCH(/* commands= */ 1, /* percent= */ 1),
    WATCH_QUEUE(/* commands= */ 0, /* percent= */ 2),
    RANGE_CACHE(/* commands= */ 0, /* percent= */ 13),
    VERSION_CACHE(/* commands= */ 0, /* percent= */ 6);

    private final int commands;
    private final int percent;
    private final int percentBeyondBase;

    Part(int commands, int percent) {
      this(commands, percent, 0);
    }

    Part(int commands, int percent, int percentBeyondBase) {
      this.commands = commands;
      this.percent = percent;
      this.percentBeyondBase = percentBeyondBase;
    }
  }

  /** @throws UsageException if the heap is too small for the largest command */
  public MemoryPlan {
    long missing = SHARED_BYTES_MIN - sharedBytes(heapBytes, commandBytes, hasArchive);
    if (missing > 0) {
      throw new UsageException(
          ("a heap of %s is at least %s too small for requests of %s: increase the heap, preferably to BALSA_HEAP=%sm,"
                  + " and --balsa-memory if it is set. Or reduce --max-request-bytes, if the store holds no such values")
              .formatted(
                  mib(heapBytes),
                  mib(missing),
                  mib(commandBytes),
                  Math.max(64, HEAP_PER_COMMAND * commandBytes / MIB)));
    }
  }

  /** The plan of a member without an archive, whose whole heap is the base. */
  public MemoryPlan(long heapBytes, int commandBytes) {
    this(heapBytes, heapBytes, commandBytes, false);
  }

  /** The size of the largest command that other members may propose. */
  public long commandBytesMax() {
    return Math.max(Math.max(commandBytes, DEFAULT.commandBytes), heapBytes / HEAP_PER_COMMAND);
  }

  private static long sharedBytes(long heapBytes, int commandBytes, boolean hasArchive) {
    long archive = hasArchive ? archiveBytes(heapBytes, commandBytes) : 0;
    return heapBytes
        - IDLE_BYTES
        - snapshotBytes(heapBytes)
        - archive
        - COMMAND_COPIES * commandBytes;
  }

  /**
   * Returns the heap that archiving needs: one large command, and four times the buffer. Besides the buffer itself, the encoding
   * of objects, the parts of a snapshot in flight, and the index of the longer log each take that much.
   */
  private static long archiveBytes(long heapBytes, int commandBytes) {
    return 4L * archiveBufferBytes(heapBytes) + commandBytes;
  }

  private long archiveBytes() {
    return hasArchive ? archiveBytes(heapBytes, commandBytes) : 0;
  }

  private static int archiveBufferBytes(long heapBytes) {
    return (int) Math.min(16 * MIB, heapBytes / 48);
  }

  /** The log that stays on disk, so that a new leader can continue the archive.  */
  public long archiveLogBytes() {
    return hasArchive ? 8L * archiveBufferBytes() : 0;
  }

  /** The heap for entries that wait for the archive. */
  public int archiveBufferBytes() {
    return archiveBufferBytes(baseBytes);
  }

  private static long snapshotBytes(long heapBytes) {
    return Math.min(2 * MIB, heapBytes / 32);
  }

  public long bytes(Part part) {
    long shared = sharedBytes(heapBytes, commandBytes, hasArchive);
    long base = Math.min(shared, sharedBytes(baseBytes, 0, false));
    return (long) part.commands * commandBytes
        + base / 100 * part.percent
        + (shared - base) / 100 * part.percentBeyondBase;
  }

  /** The memory that a {@link Part} of the heap never lends to other parts, so that no borrower can starve it (decision 37). */
  public long keptBytes(Part part) {
    return bytes(part) / 4;
  }

  /** The limit of leases. They borrow from the range cache, which can always give way, because a member can't refuse a committed lease. */
  public long leaseBytesMax() {
    return bytes(Part.LEASES) + bytes(Part.RANGE_CACHE) - keptBytes(Part.RANGE_CACHE);
  }

  /** The memory that leases of this size take from the range cache. */
  public long borrowedByLeases(long leaseBytes) {
    return Math.max(0, Math.min(leaseBytes, leaseBytesMax()) - bytes(Part.LEASES));
  }

  /**
   * Checks that the heap can hold existing leases and users. They may exceed their limits three times, so a member
   * accepts what concurrent grants have added beyond its limits.
   *
   * @throws InvalidConfigException if they would leave no room for the caches and queues
   */
  public void requireRoomFor(long leases, long userBytes) {
    if (leases * LEASE_BYTES + userBytes <= (heapBytes - IDLE_BYTES) / 3 * 2) {
      return;
    }
    MemoryPlan needed = this;
    while (needed.leaseBytesMax() < leases * LEASE_BYTES || needed.bytes(Part.USERS) < userBytes) {
      long larger = needed.heapBytes + needed.heapBytes / 16;
      needed = new MemoryPlan(larger, larger, commandBytes, hasArchive);
    }
    long jvmBytes =
        needed.heapBytes + needed.heapBytes / 8; // The collector keeps some space empty.
    throw new InvalidConfigException(
        ("a heap of %s can't hold %s leases and %s of users and roles. The data is intact: start this member"
                + " with BALSA_HEAP=%sm, and raise --balsa-memory if it is set")
            .formatted(mib(heapBytes), leases, mib(userBytes), jvmBytes / MIB));
  }

  /** The number of calls that clients may have open, besides the first one of each connection. */
  public int callsMax() {
    return (int) Math.min(bytes(Part.CALLS) / CALL_BYTES, Integer.MAX_VALUE);
  }

  /** The entries that the log keeps for a recovering follower. Their index takes at most a sixteenth of the heap. */
  public long logEntriesMax() {
    return heapBytes / 512;
  }

  /**
   * The size of the longest allowed key. Each command and each cursor holds up to ten copies of a key, outside the budget of any
   * {@link Part}.
   */
  public long keyBytesMax() {
    return heapBytes / 256;
  }

  /**
   * The heap that one decoded command may take, if its size is beyond what every member supports. It is outside the budget of any
   * {@link Part}.
   */
  public long decodedCommandBytesMax() {
    return heapBytes / 4;
  }

  /** The heap for the chunks of snapshots that are being read or written. Those in flight take the place of appends in the send queues. */
  public long snapshotBytes() {
    return snapshotBytes(heapBytes);
  }

  /** The heap in use if all parts are full at the same time. */
  public long heapBytesPlanned() {
    return IDLE_BYTES
        + snapshotBytes()
        + archiveBytes()
        + Arrays.stream(Part.values()).mapToLong(this::bytes).sum();
  }

  /**
   * The size of RocksDB's memtables. RocksDB needs twice as much during a flush. Larger memtables would prolong the replay after
   * a crash.
   */
  public long memtableBytes() {
    return Math.min(MEMTABLE_BYTES_MAX, heapBytes / 16);
  }

  /**
   * The number of files that RocksDB may keep open, so that they take at most an eighth as much memory as the block cache. Small
   * memtables make many small files: a thousand for each GiB with the smallest heap. Memtables of the full size need no limit.
   */
  public int stateFilesMax() {
    return memtableBytes() == MEMTABLE_BYTES_MAX
        ? Integer.MAX_VALUE
        : Math.toIntExact(blockCacheBytes() / 8 / OPEN_FILE_BYTES);
  }

  public long blockCacheBytes() {
    return Math.max(4 * MIB, Math.min(128 * MIB, (baseBytes - 32 * MIB) / 3));
  }

  /**
   * The size of the off-heap cache of values. It is minimal up to a heap of 32 MiB, because the smallest container has hardly any
   * memory to spare.
   */
  public long valueCacheBytes() {
    return Math.max(MIB, (baseBytes - 32 * MIB) / 5);
  }

  /**
   * The memory outside the heap, without the JVM itself and {@linkplain #stateFilesMax RocksDB's open files}, whose number depends
   * on the data. Network buffers hold copies of requests and responses.
   */
  public long offHeapBytes() {
    return 2 * memtableBytes() + blockCacheBytes() + valueCacheBytes() + networkBytes();
  }

  private long networkBytes() {
    return bytes(Part.REQUESTS) + bytes(Part.RESPONSES);
  }

  @Override
  public String toString() {
    String parts =
        Arrays.stream(Part.values())
            .map(part -> part.name().toLowerCase(Locale.ROOT) + " " + mib(bytes(part)))
            .collect(Collectors.joining(", "));
    return ("heap %s (idle member %s, snapshots %s, archive %s, %s); outside the heap %s (memtables %s,"
            + " block_cache %s, value_cache %s, network %s)")
        .formatted(
            mib(heapBytes),
            mib(IDLE_BYTES),
            mib(snapshotBytes()),
            mib(archiveBytes()),
            parts,
            mib(offHeapBytes()),
            mib(2 * memtableBytes()),
            mib(blockCacheBytes()),
            mib(valueCacheBytes()),
            mib(networkBytes()));
  }

  private static String mib(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", (double) bytes / MIB);
  }
}
