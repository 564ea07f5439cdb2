package io.balsa.examples.bench.raft.trial;

import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;

/** How commands reach the nodes, and what they do there. */
public enum Workload {
  /** Proposals at the leader of one group. */
  LEADER,

  /** Clients send commands over TCP. Each increments a counter exactly once, and returns its value. */
  CLIENTS,

  /** Proposals at the leaders of many groups. Each reads and replaces a random row in RocksDB. */
  GROUPS;

  /** The size of the key with which a command of {@link #GROUPS} begins. */
  public static final int KEY_BYTES = Integer.BYTES;

  private static final int KEYS = 1_000_000;

  int groups() {
    return this == GROUPS ? 48 : 1;
  }

  byte[] command(byte[] blank) {
    if (this != GROUPS) {
      return blank;
    }
    byte[] command = new byte[blank.length];
    ThreadLocalRandom.current().nextBytes(command);
    return ByteBuffer.wrap(command).putInt(ThreadLocalRandom.current().nextInt(KEYS)).array();
  }

  int groupOf(byte[] command) {
    return this == GROUPS ? ByteBuffer.wrap(command).getInt(0) % groups() : 0;
  }

  /** Returns a row: how often it has been written, and the last command. */
  static byte[] row(long writes, ByteBuffer command) {
    return ByteBuffer.allocate(Long.BYTES + command.remaining())
        .putLong(writes)
        .put(command)
        .array();
  }
}
