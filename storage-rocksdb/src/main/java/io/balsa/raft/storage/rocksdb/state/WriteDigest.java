package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Digests;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A digest of an earlier state and of all writes since then. If it is equal on two replicas, so are their rows, and they need no
 * {@link ContentDigest}. Only a command's last write to each key counts, and the order of the keys doesn't. Not thread-safe.
 */
final class WriteDigest {
  /** The maximum number of keys that are buffered on the heap. A command with more keys is digested in parts. */
  private static final int KEYS_MAX = 1 << 16;

  private static final long DELETED = -1;

  /** The digest of the earlier state from which the writes are counted. */
  private long base;

  /** The digest of the writes of all commands that have completed since {@link #base}. */
  private long commands;

  /** Like {@link #commands}, but also includes the parts of the current command that are already digested. */
  private long parts;

  private Map<Bytes, Long> writes = new HashMap<>();

  WriteDigest(long base, long commands) {
    this.base = base;
    this.commands = commands;
    this.parts = commands;
  }

  /** @param row null for a deletion */
  void onWrite(Bytes key, @Nullable Bytes row) {
    writes.put(key, Digests.combine(Digests.of(key), row == null ? DELETED : Digests.of(row)));
    if (writes.size() == KEYS_MAX) {
      endPart();
    }
  }

  private void endPart() {
    if (!writes.isEmpty()) {
      long sum = 0;
      for (long write : writes.values()) {
        sum += write;
      }
      parts = Digests.combine(parts, sum);
      writes = new HashMap<>();
    }
  }

  void endCommand() {
    endPart();
    commands = parts;
  }

  void discardCommand() {
    writes = new HashMap<>();
    parts = commands;
  }

  /** Folds all writes so far into {@link #base}, so that further writes are counted from the current state. */
  void moveBase() {
    base = value();
    commands = 0;
    parts = 0;
  }

  /**
   * Replaces the digest of the earlier state ({@link #base}) with a digest of that state's rows. Replicas that have reached the
   * state by different writes then have equal digests again.
   */
  void setBase(long content) {
    base = content;
  }

  /** Returns the digest of the base and of all completed commands. */
  long value() {
    return Digests.combine(base, commands);
  }

  ByteBuffer writeTo(ByteBuffer row) {
    return row.putLong(base).putLong(commands);
  }
}
