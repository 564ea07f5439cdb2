package io.balsa.raft.model;

import java.util.Objects;

/**
 * A log entry. The payload is a command or an encoded membership. The no-op that begins a term holds 8 random bytes, which
 * identify this term; other no-ops are empty.
 *
 * @param timeMillis when the leader appended the entry, in milliseconds since 1970 by its wall clock, but not before the
 *     previous entry, unless that is more than {@link #SKEW_MILLIS} ahead. It is the same on all replicas. 0 means unknown, and is what the factories set
 */
public record Entry(EntryId id, Kind kind, Bytes payload, long timeMillis) {
  /** The estimated size of an entry without its payload. Limits on the size of entries include this overhead. */
  public static final int OVERHEAD_BYTES = 32;

  /**
   * The largest clock difference between two leaders for which entry times never decrease. Beyond it, one of the clocks is
   * considered wrong, and new entries get the current leader's time.
   */
  public static final long SKEW_MILLIS = 60_000;

  /** The kind of a log entry. */
  public enum Kind {
    /** An entry without an effect. A new leader appends it to find out which entries are committed (paper §8). */
    NOOP(0),
    COMMAND(1),
    /** A {@link Membership}, which takes effect as soon as the entry is appended (thesis §4.1). */
    MEMBERSHIP(2),
    /** A command of which only the id is stored. Only witnesses store such entries; see {@link Membership#witnesses}. */
    OMITTED(3);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    /** Returns the code that represents this kind on disk and on the wire. Codes never change. */
    public int code() {
      return code;
    }

    /** @throws IllegalArgumentException if the data is corrupt or was written by a newer version */
    public static Kind ofCode(int code) {
      return switch (code) {
        case 0 -> NOOP;
        case 1 -> COMMAND;
        case 2 -> MEMBERSHIP;
        case 3 -> OMITTED;
        default -> throw new IllegalArgumentException("unknown entry kind code " + code);
      };
    }
  }

  public Entry {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(payload, "payload");
  }

  public static Entry noop(EntryId id) {
    return new Entry(id, Kind.NOOP, Bytes.EMPTY, 0);
  }

  public static Entry command(EntryId id, Bytes command) {
    return new Entry(id, Kind.COMMAND, command, 0);
  }

  public static Entry membership(EntryId id, Membership membership) {
    return new Entry(id, Kind.MEMBERSHIP, membership.encode(), 0);
  }

  public Entry withTime(long newTimeMillis) {
    return new Entry(id, kind, payload, newTimeMillis);
  }

  /** Returns this entry with another payload, for a state machine that passes a part of each command on. */
  public Entry withPayload(Bytes newPayload) {
    return new Entry(id, kind, newPayload, timeMillis);
  }

  /** Returns the entry as a witness stores it: without the payload, if this entry is a command. */
  public Entry forWitness() {
    return kind == Kind.COMMAND ? new Entry(id, Kind.OMITTED, Bytes.EMPTY, timeMillis) : this;
  }

  public long index() {
    return id.index();
  }

  public long term() {
    return id.term();
  }

  public long sizeBytes() {
    return (long) payload.size() + OVERHEAD_BYTES;
  }
}
