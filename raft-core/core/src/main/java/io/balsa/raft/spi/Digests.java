package io.balsa.raft.spi;

import io.balsa.raft.model.Bytes;
import java.util.zip.CRC32C;

/**
 * Computes the digests by which replicas compare their results and states; see {@link StateMachine#captureDigest}. The values are
 * the same in all JVMs and releases. They detect mistakes, not attacks.
 *
 * <p>For a sequence, {@link #combine} the digests of its parts. For a set or a map, add them, so that their order doesn't count.
 */
public final class Digests {
  private Digests() {}

  public static long of(Bytes bytes) {
    CRC32C crc = new CRC32C();
    bytes.update(crc);
    return combine(bytes.size(), crc.getValue());
  }

  /** Returns the digest of an ordered pair of digests or numbers. */
  public static long combine(long first, long second) {
    return mix(mix(first) + second);
  }

  /** One step of SplitMix64 (Steele, Lea and Flood). */
  private static long mix(long value) {
    long bits = value + 0x9e3779b97f4a7c15L;
    bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
    bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
    return bits ^ (bits >>> 31);
  }
}
