package io.balsa.kv.simulator.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.state.RandomRequests;
import io.balsa.kv.state.rows.VersionRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** The keys and values of a run. Most seeds have few small ones, so that requests conflict and runs are fast. */
public final class KeySpace extends RandomRequests {

  /** All keys of this workload. They sort after those of all other workloads, so that an open-ended range delete affects no others. */
  public static final KeySpan ALL = KeySpan.ofPrefix("~/");

  /** A lease that outlives the run. */
  static final long LEASE = 0x6b657973;

  static final long MISSING_LEASE = LEASE + 1;

  /** Neighbors in the order of bytes, bytes that the store's index escapes, and a key that is too long for the caches. */
  private static final List<String> SUFFIXES =
      List.of("", "", "", "\0", "\0\0", "\0\377", "/a", "\377", "long".repeat(70));

  private static final int HOT_KEYS = 4;

  private final List<ByteString> keys = new ArrayList<>();
  private final int valueBytesMax;
  private long values;

  KeySpace(SplittableRandom random, int size, int valueBytesMax) {
    super(random, 2 << random.nextInt(4));
    this.valueBytesMax = valueBytesMax;
    Set<String> names = new LinkedHashSet<>();
    int suffixes = SUFFIXES.size() - (random.nextInt(4) == 0 ? 0 : 1);
    while (names.size() < size) {
      names.add(random.nextInt(size) + SUFFIXES.get(random.nextInt(suffixes)));
    }
    names.forEach(
        name -> keys.add(ALL.key().concat(ByteString.copyFrom(name, StandardCharsets.ISO_8859_1))));
  }

  List<ByteString> keys() {
    return keys;
  }

  @Override
  public ByteString key() {
    return keys.get(random.nextInt(random.nextBoolean() ? HOT_KEYS : keys.size()));
  }

  /** Returns a value of a random size. Most values are unique. */
  @Override
  protected ByteString value() {
    return switch (random.nextInt(12)) {
      case 0 -> COMMON_VALUE;
      case 1 -> ByteString.EMPTY;
      case 2, 3 -> value(VersionRow.SMALL_VALUE_BYTES_MAX - 1 + random.nextInt(3));
      case 4, 5, 6, 7 -> value(random.nextInt(valueBytesMax));
      default -> value(8);
    };
  }

  ByteString value(int bytes) {
    String mark = ++values + ".";
    return ByteString.copyFromUtf8(mark.repeat(bytes / mark.length() + 1).substring(0, bytes));
  }

  @Override
  protected long lease() {
    return random.nextInt(12) == 0 ? MISSING_LEASE : LEASE;
  }
}
