package io.balsa.raft.session;

import io.balsa.raft.model.InvalidConfigException;
import java.io.DataInput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * The limits of a session. They are part of the entry that opens it, so all replicas use the same ones. They never
 * restrict or end another session.
 *
 * @param ttl the time after which the leader ends a silent session
 * @param sessionsMax the session isn't opened while the group has this many; it waits until one ends
 * @param commandsMax the maximum number of commands per session that are in flight at the same time; further ones wait
 * @param resultBytesMax the maximum size of unacknowledged results per session; beyond it, the oldest results are
 *     evicted, but their commands are still recognized as applied
 */
public record SessionLimits(Duration ttl, int sessionsMax, int commandsMax, int resultBytesMax) {
  /** The size of the encoded limits. */
  static final int BYTES = Long.BYTES + 3 * Integer.BYTES;

  /** The maximum TTL, which is small enough to prevent arithmetic overflows. */
  private static final Duration TTL_MAX = Duration.ofDays(3650);

  /** The minimum TTL, which leaves enough time for several keep-alives. */
  private static final Duration TTL_MIN = Duration.ofMillis(100);

  /** A TTL of one minute, and at most 4096 sessions with 256 commands in flight and 256 KiB of results each. */
  public static final SessionLimits DEFAULT =
      new SessionLimits(Duration.ofMinutes(1), 4096, 256, 256 * 1024);

  public SessionLimits {
    require(
        ttl.compareTo(TTL_MIN) >= 0 && ttl.compareTo(TTL_MAX) <= 0,
        "ttl must be " + TTL_MIN + " to " + TTL_MAX + ", but was " + ttl);
    require(sessionsMax > 0, "sessionsMax must be greater than 0, but was " + sessionsMax);
    require(commandsMax > 0, "commandsMax must be greater than 0, but was " + commandsMax);
    require(resultBytesMax >= 0, "resultBytesMax must be 0 or more, but was " + resultBytesMax);
  }

  public SessionLimits withTtl(Duration value) {
    return new SessionLimits(value, sessionsMax, commandsMax, resultBytesMax);
  }

  public SessionLimits withSessionsMax(int value) {
    return new SessionLimits(ttl, value, commandsMax, resultBytesMax);
  }

  public SessionLimits withCommandsMax(int value) {
    return new SessionLimits(ttl, sessionsMax, value, resultBytesMax);
  }

  public SessionLimits withResultBytesMax(int value) {
    return new SessionLimits(ttl, sessionsMax, commandsMax, value);
  }

  long ttlNanos() {
    return ttl.toNanos();
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(ttlNanos())
        .putInt(sessionsMax)
        .putInt(commandsMax)
        .putInt(resultBytesMax)
        .array();
  }

  /** Throws {@link InvalidConfigException} if the limits are invalid. */
  static SessionLimits readFrom(ByteBuffer in) {
    return new SessionLimits(Duration.ofNanos(in.getLong()), in.getInt(), in.getInt(), in.getInt());
  }

  static SessionLimits readFrom(DataInput in) throws IOException {
    byte[] encoded = new byte[BYTES];
    in.readFully(encoded);
    return readFrom(ByteBuffer.wrap(encoded));
  }

  private static void require(boolean condition, String rule) {
    if (!condition) {
      throw new InvalidConfigException(rule);
    }
  }
}
