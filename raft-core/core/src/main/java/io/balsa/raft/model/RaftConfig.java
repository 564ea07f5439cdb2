package io.balsa.raft.model;

import java.time.Duration;
import java.util.StringJoiner;

/** The settings of a host and its groups, documented in {@link Builder}. Durations are stored in nanoseconds. */
public final class RaftConfig {
  /** The minimum number of heartbeats per election timeout. With fewer, a short delay could cause an election. */
  private static final int HEARTBEATS_PER_ELECTION_MIN = 5;

  /** The highest permitted setting for the clock drift, which is 10 %. A clock that drifts more is broken. */
  private static final int LEASE_CLOCK_DRIFT_PPM_MAX = 100_000;

  public static final RaftConfig DEFAULT = builder().build();

  /** The first hosts that must take part in the bootstrap of a cluster. */
  public enum BootstrapQuorum {
    /** All first hosts must be running. While one of them has its disk, a repeated bootstrap has no effect. */
    ALL,

    /**
     * A majority bootstraps the cluster if no further host appears for three election timeouts. The others join later, as
     * learners at first.
     *
     * <p>If a majority of the first hosts has blank disks and reaches no member, a repeated bootstrap creates a second cluster. The
     * two clusters refuse each other.
     */
    MAJORITY
  }

  private final long electionTimeoutNanos;
  private final long heartbeatIntervalNanos;
  private final long proposalTimeoutNanos;
  private final long readTimeoutNanos;
  private final int commandBytesMax;
  private final long appendBytesMax;
  private final int appendEntriesMax;
  private final int inflightAppendsMax;
  private final long inflightBytesMax;
  private final long uncommittedBytesMax;
  private final long inboxBytesMax;
  private final long entryCacheBytesMax;
  private final int applyEntriesMax;
  private final int unappliedEntriesMax;
  private final long snapshotEveryEntries;
  private final long keepEntries;
  private final long keepBytes;
  private final long logBytesMax;
  private final int logEntriesMax;
  private final int snapshotChunkBytes;
  private final long snapshotBytesPerSecond;
  private final int leaseClockDriftPpm;
  private final long quiesceAfterNanos;
  private final BootstrapQuorum bootstrapQuorum;
  private final boolean refillEmptyDirectory;

  private RaftConfig(Builder builder) {
    electionTimeoutNanos = builder.electionTimeout.toNanos();
    heartbeatIntervalNanos = builder.heartbeatInterval.toNanos();
    proposalTimeoutNanos = builder.proposalTimeout.toNanos();
    readTimeoutNanos = builder.readTimeout.toNanos();
    commandBytesMax = builder.commandBytesMax;
    appendBytesMax = builder.appendBytesMax;
    appendEntriesMax = builder.appendEntriesMax;
    inflightAppendsMax = builder.inflightAppendsMax;
    inflightBytesMax = builder.inflightBytesMax;
    uncommittedBytesMax = builder.uncommittedBytesMax;
    inboxBytesMax = builder.inboxBytesMax;
    entryCacheBytesMax = builder.entryCacheBytesMax;
    applyEntriesMax = builder.applyEntriesMax;
    unappliedEntriesMax = builder.unappliedEntriesMax;
    snapshotEveryEntries = builder.snapshotEveryEntries;
    keepEntries = builder.keepEntries;
    keepBytes = builder.keepBytes;
    logBytesMax = builder.logBytesMax;
    logEntriesMax = builder.logEntriesMax;
    snapshotChunkBytes = builder.snapshotChunkBytes;
    snapshotBytesPerSecond = builder.snapshotBytesPerSecond;
    leaseClockDriftPpm = builder.leaseClockDriftPpm;
    quiesceAfterNanos = builder.quiesceAfter.toNanos();
    bootstrapQuorum = builder.bootstrapQuorum;
    refillEmptyDirectory = builder.refillEmptyDirectory;
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Returns a builder that begins with these settings. */
  public Builder toBuilder() {
    Builder builder = new Builder();
    builder.electionTimeout = Duration.ofNanos(electionTimeoutNanos);
    builder.heartbeatInterval = Duration.ofNanos(heartbeatIntervalNanos);
    builder.proposalTimeout = Duration.ofNanos(proposalTimeoutNanos);
    builder.readTimeout = Duration.ofNanos(readTimeoutNanos);
    builder.commandBytesMax = commandBytesMax;
    builder.appendBytesMax = appendBytesMax;
    builder.appendEntriesMax = appendEntriesMax;
    builder.inflightAppendsMax = inflightAppendsMax;
    builder.inflightBytesMax = inflightBytesMax;
    builder.uncommittedBytesMax = uncommittedBytesMax;
    builder.inboxBytesMax = inboxBytesMax;
    builder.entryCacheBytesMax = entryCacheBytesMax;
    builder.applyEntriesMax = applyEntriesMax;
    builder.unappliedEntriesMax = unappliedEntriesMax;
    builder.snapshotEveryEntries = snapshotEveryEntries;
    builder.keepEntries = keepEntries;
    builder.keepBytes = keepBytes;
    builder.logBytesMax = logBytesMax;
    builder.logEntriesMax = logEntriesMax;
    builder.snapshotChunkBytes = snapshotChunkBytes;
    builder.snapshotBytesPerSecond = snapshotBytesPerSecond;
    builder.leaseClockDriftPpm = leaseClockDriftPpm;
    builder.quiesceAfter = Duration.ofNanos(quiesceAfterNanos);
    builder.bootstrapQuorum = bootstrapQuorum;
    builder.refillEmptyDirectory = refillEmptyDirectory;
    return builder;
  }

  /** Returns the election timeout, from which applications can derive their own timeouts. */
  public Duration electionTimeout() {
    return Duration.ofNanos(electionTimeoutNanos);
  }

  public boolean hasLeases() {
    return leaseClockDriftPpm > 0;
  }

  public long electionTimeoutNanos() {
    return electionTimeoutNanos;
  }

  public long heartbeatIntervalNanos() {
    return heartbeatIntervalNanos;
  }

  public long proposalTimeoutNanos() {
    return proposalTimeoutNanos;
  }

  public long readTimeoutNanos() {
    return readTimeoutNanos;
  }

  public int commandBytesMax() {
    return commandBytesMax;
  }

  public long appendBytesMax() {
    return appendBytesMax;
  }

  public int appendEntriesMax() {
    return appendEntriesMax;
  }

  public int inflightAppendsMax() {
    return inflightAppendsMax;
  }

  public long inflightBytesMax() {
    return inflightBytesMax;
  }

  public long uncommittedBytesMax() {
    return uncommittedBytesMax;
  }

  public long inboxBytesMax() {
    return inboxBytesMax;
  }

  public long entryCacheBytesMax() {
    return entryCacheBytesMax;
  }

  public int applyEntriesMax() {
    return applyEntriesMax;
  }

  public int unappliedEntriesMax() {
    return unappliedEntriesMax;
  }

  public long snapshotEveryEntries() {
    return snapshotEveryEntries;
  }

  public long keepEntries() {
    return keepEntries;
  }

  public long keepBytes() {
    return keepBytes;
  }

  public long logBytesMax() {
    return logBytesMax;
  }

  public int logEntriesMax() {
    return logEntriesMax;
  }

  public int snapshotChunkBytes() {
    return snapshotChunkBytes;
  }

  public long snapshotBytesPerSecond() {
    return snapshotBytesPerSecond;
  }

  public int leaseClockDriftPpm() {
    return leaseClockDriftPpm;
  }

  public long quiesceAfterNanos() {
    return quiesceAfterNanos;
  }

  public BootstrapQuorum bootstrapQuorum() {
    return bootstrapQuorum;
  }

  public boolean refillEmptyDirectory() {
    return refillEmptyDirectory;
  }

  @Override
  public String toString() {
    return new StringJoiner(", ", "RaftConfig[", "]")
        .add("electionTimeout=" + electionTimeout())
        .add("heartbeatInterval=" + Duration.ofNanos(heartbeatIntervalNanos))
        .add("proposalTimeout=" + Duration.ofNanos(proposalTimeoutNanos))
        .add("readTimeout=" + Duration.ofNanos(readTimeoutNanos))
        .add("commandBytesMax=" + commandBytesMax)
        .add("appendBytesMax=" + appendBytesMax)
        .add("appendEntriesMax=" + appendEntriesMax)
        .add("inflightAppendsMax=" + inflightAppendsMax)
        .add("inflightBytesMax=" + inflightBytesMax)
        .add("uncommittedBytesMax=" + uncommittedBytesMax)
        .add("inboxBytesMax=" + inboxBytesMax)
        .add("entryCacheBytesMax=" + entryCacheBytesMax)
        .add("applyEntriesMax=" + applyEntriesMax)
        .add("unappliedEntriesMax=" + unappliedEntriesMax)
        .add("snapshotEveryEntries=" + snapshotEveryEntries)
        .add("keepEntries=" + keepEntries)
        .add("keepBytes=" + keepBytes)
        .add("logBytesMax=" + logBytesMax)
        .add("logEntriesMax=" + logEntriesMax)
        .add("snapshotChunkBytes=" + snapshotChunkBytes)
        .add("snapshotBytesPerSecond=" + snapshotBytesPerSecond)
        .add("leaseClockDriftPpm=" + leaseClockDriftPpm)
        .add("quiesceAfter=" + Duration.ofNanos(quiesceAfterNanos))
        .add("bootstrapQuorum=" + bootstrapQuorum)
        .add("refillEmptyDirectory=" + refillEmptyDirectory)
        .toString();
  }

  /** Builds a configuration. Every setting has a default. */
  public static final class Builder {
    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    private Duration electionTimeout = Duration.ofSeconds(1);
    private Duration heartbeatInterval = Duration.ofMillis(100);
    private Duration proposalTimeout = Duration.ofSeconds(7);
    private Duration readTimeout = Duration.ofSeconds(7);
    private int commandBytesMax = 8 * MIB;
    private long appendBytesMax = MIB;
    private int appendEntriesMax = 4096;
    private int inflightAppendsMax = 4096;
    private long inflightBytesMax = 16 * MIB;
    private long uncommittedBytesMax = 64 * MIB;
    private long inboxBytesMax = 64 * MIB;
    private long entryCacheBytesMax = 64 * MIB;
    private int applyEntriesMax = 1024;
    private int unappliedEntriesMax = 50_000;
    private long snapshotEveryEntries = 10_000;
    private long keepEntries = 5_000;
    private long keepBytes;
    private long logBytesMax = 2048L * MIB;
    private int logEntriesMax = 10_000_000;
    private int snapshotChunkBytes = 256 * KIB;
    private long snapshotBytesPerSecond = Long.MAX_VALUE;
    private int leaseClockDriftPpm;
    private Duration quiesceAfter = Duration.ofSeconds(10);
    private BootstrapQuorum bootstrapQuorum = BootstrapQuorum.ALL;
    private boolean refillEmptyDirectory;

    private Builder() {}

    /**
     * The election timeout: one second by default, and at least five heartbeat intervals. A follower starts an election
     * after 1 to 1.5 election timeouts without contact with a leader. Increase this value if the leader often changes or is
     * lost although its process is running, for example on overloaded machines. Elections after a failure then start later.
     *
     * <p>Members can have different values during a rolling restart, as long as each election timeout is at least five
     * times as long as the heartbeat interval of every other member. Meanwhile, reads with {@code ReadMode.LEASE} may be
     * stale.
     */
    public Builder electionTimeout(Duration value) {
      electionTimeout = value;
      return this;
    }

    /**
     * The interval at which a leader sends heartbeats to its followers: 100 ms by default. If the round trip between the
     * members takes longer, use the time of the round trip.
     */
    public Builder heartbeatInterval(Duration value) {
      heartbeatInterval = value;
      return this;
    }

    /**
     * The time after which the outcome of a pending proposal is reported as unknown. It starts again if the state machine is
     * applying the command and reports progress. Default: 7 seconds.
     */
    public Builder proposalTimeout(Duration value) {
      proposalTimeout = value;
      return this;
    }

    /** The time after which a pending read fails. Default: 7 seconds. */
    public Builder readTimeout(Duration value) {
      readTimeout = value;
      return this;
    }

    /** The maximum size of a command. Larger commands are rejected. Default: 8 MiB. */
    public Builder commandBytesMax(int value) {
      commandBytesMax = value;
      return this;
    }

    /**
     * The maximum size of the entries in one append message. A larger entry is sent in a message of its own. Also limits
     * a batch of proposals. Default: 1 MiB.
     */
    public Builder appendBytesMax(long value) {
      appendBytesMax = value;
      return this;
    }

    /** The maximum number of entries in one append message. Default: 4,096. */
    public Builder appendEntriesMax(int value) {
      appendEntriesMax = value;
      return this;
    }

    /** The maximum number of append messages in flight to one follower. Default: 4,096. */
    public Builder inflightAppendsMax(int value) {
      inflightAppendsMax = value;
      return this;
    }

    /**
     * The approximate maximum size of the entries in flight to one follower. Also limits the chunks in flight of all snapshots that a
     * host sends, and of all that it receives. A link carries at most this much in a round trip. Default: 16 MiB.
     */
    public Builder inflightBytesMax(long value) {
      inflightBytesMax = value;
      return this;
    }

    /**
     * The maximum total size of a leader's pending entries. An entry is pending until it is both committed and durable
     * on the leader's own disk. The leader rejects proposals that would exceed this limit.
     *
     * <p>The same limit applies to the entries of all groups together that wait for the host's disk, on leaders and on
     * followers. While they exceed it, the host rejects proposals and accepts no entries from peers. Default: 64 MiB.
     */
    public Builder uncommittedBytesMax(long value) {
      uncommittedBytesMax = value;
      return this;
    }

    /**
     * The capacity of the event loop's inbox. While it is full, requests are rejected and messages are dropped. Default:
     * 64 MiB.
     */
    public Builder inboxBytesMax(long value) {
      inboxBytesMax = value;
      return this;
    }

    /** The maximum size of the recent entries that a host caches, for all its groups together. Default: 64 MiB. */
    public Builder entryCacheBytesMax(long value) {
      entryCacheBytesMax = value;
      return this;
    }

    /** The maximum number of entries in one call of the state machine. Default: 1,024. */
    public Builder applyEntriesMax(int value) {
      applyEntriesMax = value;
      return this;
    }

    /** A node rejects proposals while more committed entries than this wait for its state machine. Default: 50,000. */
    public Builder unappliedEntriesMax(int value) {
      unappliedEntriesMax = value;
      return this;
    }

    /** The number of applied entries after which a new snapshot is taken. Default: 10,000. */
    public Builder snapshotEveryEntries(long value) {
      snapshotEveryEntries = value;
      return this;
    }

    /**
     * The number of entries that remain in the log although a snapshot covers them. Followers that lag only slightly
     * can then catch up without a snapshot. Default: 5,000.
     */
    public Builder keepEntries(long value) {
      keepEntries = value;
      return this;
    }

    /**
     * Keeps about this many bytes of entries that a snapshot covers, if that is more than {@link #keepEntries}. The number of
     * entries is estimated from the average size of the latest ones. Default: 0.
     */
    public Builder keepBytes(long value) {
      keepBytes = value;
      return this;
    }

    /**
     * The maximum size of the applied entries in each group's log. It overrides the other settings for the log's length: a node takes
     * a snapshot whenever it has applied a quarter of this size, and then keeps at most half of it, or three quarters while a
     * follower recovers from a snapshot. Entries that are applied while a snapshot is written can exceed the limit.
     *
     * <p>While committed entries of half this size wait for its state machine, a node rejects ordinary proposals. At the full size, it
     * accepts no entries at all. Default: 2 GiB.
     */
    public Builder logBytesMax(long value) {
      logBytesMax = value;
      return this;
    }

    /**
     * Limits the entries that a group's log keeps after a snapshot, also for a recovering follower, because the index of the log
     * takes 16 to 32 bytes of heap for each. As many again may follow before the next snapshot, and may wait for the state
     * machine. Takes priority over {@link #keepEntries} and {@link #snapshotEveryEntries}. Default: 10 million.
     */
    public Builder logEntriesMax(int value) {
      logEntriesMax = value;
      return this;
    }

    /**
     * The maximum size of the chunks in which a snapshot is sent. A receiver reuses up to 131,072 chunks that it already
     * has, if it has the same setting as the sender. Default: 256 KiB.
     */
    public Builder snapshotChunkBytes(int value) {
      snapshotChunkBytes = value;
      return this;
    }

    /** The maximum rate at which this host sends snapshots, for all peers together. The default is unlimited. */
    public Builder snapshotBytesPerSecond(long value) {
      snapshotBytesPerSecond = value;
      return this;
    }

    /**
     * The maximum clock drift of any member, in parts per million. Lease reads may be stale if a clock drifts by more
     * than this value, or while members have different values or election timeouts. With 0, the default, leases are
     * disabled.
     */
    public Builder leaseClockDriftPpm(int value) {
      leaseClockDriftPpm = value;
      return this;
    }

    /**
     * The idle time after which a group becomes quiescent: it stops its heartbeats and election timers until the next
     * activity, and its hosts monitor each other instead. A group that a membership change has woken waits for at most an
     * election timeout. Zero disables quiescence. Default: 10 seconds.
     */
    public Builder quiesceAfter(Duration value) {
      quiesceAfter = value;
      return this;
    }

    /** The hosts that the bootstrap needs; by default, all. Use the same value on all members. */
    public Builder bootstrapQuorum(BootstrapQuorum value) {
      bootstrapQuorum = value;
      return this;
    }

    /**
     * Whether a voter that starts with an empty directory copies its data from the others. By default, it waits and logs an error,
     * because its volume may merely be unmounted. Enable this where no process starts without its volume, as in a StatefulSet.
     */
    public Builder refillEmptyDirectory(boolean value) {
      refillEmptyDirectory = value;
      return this;
    }

    /** @throws InvalidConfigException if a setting is invalid; the message contains the violated rule */
    public RaftConfig build() {
      positive(heartbeatInterval, "heartbeatInterval");
      positive(electionTimeout, "electionTimeout");
      positive(proposalTimeout, "proposalTimeout");
      positive(readTimeout, "readTimeout");
      Duration electionTimeoutMin = heartbeatInterval.multipliedBy(HEARTBEATS_PER_ELECTION_MIN);
      require(
          electionTimeout.compareTo(electionTimeoutMin) >= 0,
          "electionTimeout ("
              + electionTimeout
              + ") must be at least 5 × heartbeatInterval ("
              + heartbeatInterval
              + ")");
      positive(commandBytesMax, "commandBytesMax");
      positive(appendBytesMax, "appendBytesMax");
      positive(appendEntriesMax, "appendEntriesMax");
      positive(inflightAppendsMax, "inflightAppendsMax");
      positive(inflightBytesMax, "inflightBytesMax");
      positive(applyEntriesMax, "applyEntriesMax");
      positive(unappliedEntriesMax, "unappliedEntriesMax");
      require(
          0 <= leaseClockDriftPpm && leaseClockDriftPpm <= LEASE_CLOCK_DRIFT_PPM_MAX,
          "leaseClockDriftPpm must be 0 (no leases) to "
              + LEASE_CLOCK_DRIFT_PPM_MAX
              + ", but was "
              + leaseClockDriftPpm);
      require(
          !quiesceAfter.isNegative(), "quiesceAfter must not be negative, but was " + quiesceAfter);
      positive(snapshotEveryEntries, "snapshotEveryEntries");
      positive(logBytesMax, "logBytesMax");
      positive(logEntriesMax, "logEntriesMax");
      positive(snapshotChunkBytes, "snapshotChunkBytes");
      require(
          snapshotBytesPerSecond / 1e3 * electionTimeout.toMillis() >= snapshotChunkBytes,
          "snapshotBytesPerSecond ("
              + snapshotBytesPerSecond
              + ") is too low to send snapshotChunkBytes ("
              + snapshotChunkBytes
              + ") within an electionTimeout ("
              + electionTimeout
              + ")");
      require(keepEntries >= 0, "keepEntries must be 0 or more, but was " + keepEntries);
      require(keepBytes >= 0, "keepBytes must be 0 or more, but was " + keepBytes);
      atLeastOneCommand(uncommittedBytesMax, "uncommittedBytesMax");
      atLeastOneCommand(inboxBytesMax, "inboxBytesMax");
      atLeastOneCommand(entryCacheBytesMax, "entryCacheBytesMax");
      return new RaftConfig(this);
    }

    /** Skips the validation, so that a short simulation can use extreme limits to reach rare states. */
    public RaftConfig buildUnchecked() {
      return new RaftConfig(this);
    }

    private static void positive(Duration value, String name) {
      require(
          !value.isNegative() && !value.isZero(),
          name + " must be greater than 0, but was " + value);
    }

    private static void positive(long value, String name) {
      require(value > 0, name + " must be greater than 0, but was " + value);
    }

    private void atLeastOneCommand(long bytesMax, String name) {
      require(
          bytesMax >= commandBytesMax,
          name + " (" + bytesMax + ") must be at least commandBytesMax (" + commandBytesMax + ")");
    }

    private static void require(boolean condition, String rule) {
      if (!condition) {
        throw new InvalidConfigException(rule);
      }
    }
  }
}
