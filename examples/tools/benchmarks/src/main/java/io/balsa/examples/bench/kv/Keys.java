package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

/** Keys of eight bytes and incompressible values. Not thread-safe. */
public final class Keys {
  private static final int PREFIX_SHIFT = 48;
  private static final int NOISE_BYTES = 1 << 20;

  /**
   * The distance between the offsets at which consecutive values are cut from the random bytes. A prime, so that all offsets are
   * used.
   */
  private static final long NOISE_STEP = 15_485_863;

  private final SplittableRandom random = new SplittableRandom(7);
  private final int space;
  private final int prefix;

  /** @param space the number of different keys */
  Keys(int prefix, int space) {
    this.prefix = prefix;
    this.space = space;
  }

  ByteString any() {
    return at(random.nextInt(space));
  }

  /** Returns the key with this number. {@code at(space)} is the exclusive end of the range of all keys. */
  ByteString at(long number) {
    byte[] key =
        ByteBuffer.allocate(Long.BYTES).putLong(((long) prefix << PREFIX_SHIFT) + number).array();
    return com.google.protobuf.UnsafeByteOperations.unsafeWrap(key);
  }

  /** Returns the keys from number {@code from} (inclusive) to {@code to} (exclusive). */
  KeySpan span(long from, long to) {
    return new KeySpan(at(from), at(to));
  }

  int space() {
    return space;
  }

  /** Returns a function from a key's number to its value. Most values differ, also from their neighbours. */
  public static LongFunction<ByteString> differentValues(int bytes) {
    ByteString noise = value(bytes + NOISE_BYTES);
    return number -> {
      int from = (int) (number * NOISE_STEP % NOISE_BYTES);
      return noise.substring(from, from + bytes);
    };
  }

  static ByteString value(int bytes) {
    byte[] noise = new byte[bytes];
    new SplittableRandom(bytes).nextBytes(noise);
    return ByteString.copyFrom(noise);
  }
}
