package io.balsa.kv.snapshot;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The SHA-256 hash at the end of a saved snapshot, which covers all bytes before it. Stateless. */
public final class SnapshotHash {
  public static final int BYTES = 32;

  private SnapshotHash() {}

  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }
}
