package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Generates random request fields from small sets of values. Not thread-safe. */
final class RandomFields {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final List<ByteString> KEYS =
      List.of(
          utf8("a"),
          utf8("aa"),
          utf8("ab"),
          utf8("b"),
          utf8("b/1"),
          utf8("b/2"),
          utf8("c"),
          utf8("d"),
          utf8("\u00e4 \n"),
          ZERO,
          utf8("a").concat(ZERO),
          ByteString.copyFrom(new byte[] {(byte) 0xff, (byte) 0xff}));

  private static final List<ByteString> VALUES =
      List.of(ByteString.EMPTY, utf8("1"), utf8("2"), utf8("10"), ZERO, utf8("a longer one"));

  private final Random random;

  RandomFields(Random random) {
    this.random = random;
  }

  private static ByteString utf8(String utf8) {
    return ByteString.copyFromUtf8(utf8);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  long of(long... choices) {
    return choices[random.nextInt(choices.length)];
  }

  int of(int first, int... others) {
    int i = random.nextInt(others.length + 1);
    return i == 0 ? first : others[i - 1];
  }

  <T> T of(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void shuffle(List<?> list) {
    Collections.shuffle(list, random);
  }

  /** Returns mostly one of a few keys, rarely an empty key or one of many. */
  ByteString key() {
    int kind = random.nextInt(60);
    if (kind == 0) {
      return ByteString.EMPTY;
    }
    return kind < 4 ? numberedKey(random.nextInt(40)) : KEYS.get(random.nextInt(KEYS.size()));
  }

  static ByteString numberedKey(int number) {
    return utf8("many/" + number);
  }

  /** Returns an empty or open end or any key, possibly one before the start of the range. */
  ByteString rangeEnd() {
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> ByteString.EMPTY;
      case 3 -> ZERO;
      default -> KEYS.get(random.nextInt(KEYS.size()));
    };
  }

  /** Returns an empty end or any key, but no open end. */
  ByteString boundedEnd() {
    ByteString end = rangeEnd();
    return end.equals(ZERO) ? ByteString.EMPTY : end;
  }

  ByteString value() {
    return VALUES.get(random.nextInt(VALUES.size()));
  }

  /** Returns one of a few client-chosen ids, never 0. */
  long lease() {
    return of(1, 2, 3, 4, 5, -6, Long.MAX_VALUE, Long.MIN_VALUE);
  }

  /** Returns 0, an extreme value, or a revision near the newest or the compacted one. */
  long revision() {
    return switch (random.nextInt(12)) {
      case 0 -> Symbols.newest(of(1, 2, 50));
      case 1 -> Symbols.compacted(of(-1, 0, 1));
      case 2 -> of(-1, 1, Long.MIN_VALUE, Long.MAX_VALUE);
      case 3, 4, 5 -> Symbols.newest(-below(20));
      default -> 0;
    };
  }
}
