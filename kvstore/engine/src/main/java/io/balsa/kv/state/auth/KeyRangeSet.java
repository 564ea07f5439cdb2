package io.balsa.kv.state.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.SeekableKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The keys to which a set of permissions grants access, as disjoint intervals. Immutable. */
final class KeyRangeSet {
  /*
   * Permissions that overlap or touch are merged, even if they come from different roles. A request is
   * allowed if one merged interval contains its range:
   *
   *   granted    [a, c)  [b, f)      x       [y, ∞)
   *   merged     [a, f)              [x, x]  [y, ∞)
   *   requested  [b, e) yes   [e, g) no   x yes   [x, ∞) no   [z, ∞) yes
   *
   * A single key is represented by an interval that ends directly after the key. A permission for a
   * single key therefore never grants access to the unbounded range that starts at that key.
   */
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /** The intervals by their first key. Invariant: no two of them overlap or touch. */
  private final TreeMap<ByteString, Interval> intervals = new TreeMap<>(ORDER);

  /** An interval of keys from {@code fromKey} (inclusive) to {@code toKey} (exclusive; null if unbounded). */
  private record Interval(ByteString fromKey, @Nullable ByteString toKey) {

    /** Converts a range that is given as {@code key} and {@code range_end}. */
    static Interval of(ByteString key, ByteString end) {
      if (end.isEmpty()) {
        return new Interval(key, key.concat(ZERO));
      }
      return new Interval(key, end.equals(ZERO) ? null : end);
    }

    boolean isEmpty() {
      return toKey != null && ORDER.compare(fromKey, toKey) >= 0;
    }

    /** Returns whether a later interval that starts at this key overlaps or touches this one. */
    boolean reaches(ByteString key) {
      return toKey == null || ORDER.compare(key, toKey) <= 0;
    }

    boolean endsNoEarlierThan(Interval other) {
      return toKey == null || (other.toKey != null && ORDER.compare(toKey, other.toKey) >= 0);
    }
  }

  /** A range as in the API: {@code key} and {@code range_end}. */
  record Range(ByteString key, ByteString end) {}

  KeyRangeSet(List<Range> ranges) {
    List<Interval> sorted = new ArrayList<>();
    for (Range range : ranges) {
      Interval interval = Interval.of(range.key(), range.end());
      if (!interval.isEmpty()) {
        sorted.add(interval);
      }
    }
    sorted.sort(Comparator.comparing(Interval::fromKey, ORDER));
    sorted.forEach(this::append);
  }

  /** Adds an interval. Intervals must be added in ascending order of their first keys. */
  private void append(Interval next) {
    Map.Entry<ByteString, Interval> entry = intervals.lastEntry();
    if (entry == null || !entry.getValue().reaches(next.fromKey())) {
      intervals.put(next.fromKey(), next);
    } else if (!entry.getValue().endsNoEarlierThan(next)) {
      intervals.put(entry.getKey(), new Interval(entry.getKey(), next.toKey()));
    }
  }

  /** Returns whether the set contains every key of a range; false for an empty range. */
  boolean covers(ByteString key, ByteString end) {
    Interval requested = Interval.of(key, end);
    Map.Entry<ByteString, Interval> entry = intervals.floorEntry(key);
    return !requested.isEmpty() && entry != null && entry.getValue().endsNoEarlierThan(requested);
  }

  /** Returns whether the set contains all the keys. Reads one key of each interval, however many keys there are. */
  boolean coversAll(SeekableKeys keys) {
    ByteString key = keys.ceiling(ByteString.EMPTY);
    while (key != null && covers(key, ByteString.EMPTY)) {
      ByteString end = intervals.floorEntry(key).getValue().toKey();
      key = end == null ? null : keys.ceiling(end);
    }
    return key == null;
  }

  int size() {
    return intervals.size();
  }
}
