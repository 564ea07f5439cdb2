package io.balsa.raft.server.events;

import io.balsa.raft.model.Bytes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers in bounded memory which keys had events that a replica no longer has, so that subscribers of other keys can
 * continue. It stores disjoint ranges of keys, and joins the most similar neighbours when there are too many. It may therefore
 * name a key in error, but never forgets one. Not thread-safe.
 */
final class EvictedKeys {
  private static final int RANGES_MAX = 256;
  private static final int KEY_BYTES_MAX = 128;
  private static final int RANGE_BYTES = 2 * KEY_BYTES_MAX + 160;

  /** A range of keys, with both bounds, that may have had evicted events. {@code index} is the last entry with such an event. */
  private record Range(Bytes first, Bytes last, long index) {}

  private final NavigableMap<Bytes, Range> ranges = new TreeMap<>();

  /** The log index through which every key counts as having had evicted events. */
  private long floor;

  private long lastIndex;

  void add(Bytes wholeKey, long index) {
    lastIndex = Math.max(lastIndex, index);
    Bytes key = shorten(wholeKey);
    Range range = containing(key);
    if (range == null) {
      Bytes copy = Bytes.wrap(key.toByteArray());
      ranges.put(copy, new Range(copy, copy, index));
    } else if (index > range.index()) {
      ranges.put(range.first(), new Range(range.first(), range.last(), index));
    }
    if (ranges.size() > RANGES_MAX) {
      halve();
    }
  }

  /** Records that any key may have had events through this entry, which frees all memory. */
  void addAllKeys(long index) {
    lastIndex = Math.max(lastIndex, index);
    floor = lastIndex;
    ranges.clear();
  }

  /** Returns the last entry that may have had an evicted event of any key, or 0. */
  long lastIndex() {
    return lastIndex;
  }

  /** Returns the last entry that may have had an evicted event for the filter, or 0. */
  long lastIndex(Filter filter) {
    Bytes key = shorten(filter.key());
    Range around = containing(key);
    long index = Math.max(floor, around == null ? 0 : around.index());
    for (Range range : ranges.tailMap(key).values()) {
      if (!filter.isPrefix() || !range.first().startsWith(key)) {
        break;
      }
      index = Math.max(index, range.index());
    }
    return index;
  }

  long bytes() {
    return (long) ranges.size() * RANGE_BYTES;
  }

  private @Nullable Range containing(Bytes key) {
    Map.Entry<Bytes, Range> before = ranges.floorEntry(key);
    return before != null && before.getValue().last().compareTo(key) >= 0
        ? before.getValue()
        : null;
  }

  private void halve() {
    List<Range> all = List.copyOf(ranges.values());
    int[] shared = new int[all.size() - 1];
    Arrays.setAll(shared, i -> commonPrefixLength(all.get(i).last(), all.get(i + 1).first()));
    IntStream.range(0, shared.length)
        .boxed()
        .sorted(Comparator.comparingInt(i -> -shared[i]))
        .limit(RANGES_MAX / 2)
        .forEach(i -> joinWithPrevious(all.get(i + 1).first()));
  }

  private void joinWithPrevious(Bytes first) {
    Range upper = Objects.requireNonNull(ranges.remove(first));
    Range lower = ranges.lowerEntry(first).getValue();
    ranges.put(
        lower.first(),
        new Range(lower.first(), upper.last(), Math.max(lower.index(), upper.index())));
  }

  private static int commonPrefixLength(Bytes key, Bytes different) {
    return key.asByteBuffer().mismatch(different.asByteBuffer());
  }

  private static Bytes shorten(Bytes key) {
    return key.size() <= KEY_BYTES_MAX ? key : key.slice(0, KEY_BYTES_MAX);
  }
}
