package io.balsa.kv.state.range;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.range.RangeCache.Segment;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.StoreWrites;
import java.util.Arrays;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RangeCacheTest {
  private static final int LARGE = 1 << 20;

  /** With an average of one key per segment, every row starts a segment. */
  private final RangeCache cache = new RangeCache(LARGE, 1, 1);

  @Test
  void segmentIsInvalidForOlderRevisions() {
    add(cache, "b", "d", 7);
    assertThat(cache.get(row("b"), 6)).isNull();
    assertThat(cache.get(row("b"), 7)).isNotNull();
    assertThat(cache.get(row("a"), 7)).isNull();
  }

  @Test
  void lentMemoryHoldsNoSegmentsUntilItIsReturned() {
    add(cache, "a", "b", 7);
    cache.lend(LARGE);
    assertThat(cache.bytes()).isZero();
    add(cache, "a", "b", 7);
    assertThat(cache.bytes()).isZero();

    cache.lend(0);
    add(cache, "a", "b", 7);
    assertThat(cache.get(row("a"), 7)).isNotNull();
  }

  @Test
  void writeRemovesOnlySegmentThatContainsKey() {
    add(cache, "a", "b", 7);
    add(cache, "b", "d", 7);
    add(cache, "d", "f", 7);
    write(cache, "c", 8, 8);
    assertThat(cache.get(row("a"), 8)).isNotNull();
    assertThat(cache.get(row("b"), 8)).isNull();
    assertThat(cache.get(row("d"), 8)).isNotNull();
  }

  @Test
  void overwritingKeyKeepsNumberOfKeys() {
    add(cache, "b", "d", 7);
    write(cache, "c", 3, 8);
    assertThat(cache.get(row("b"), 8)).returns(2, Segment::keys).returns(null, Segment::encoded);
  }

  @Test
  void segmentIsUnchangedFromItsReadUntilTheNextWrite() {
    assertThat(cache.isUnchanged(row("b"))).isFalse();
    add(cache, "b", "d", 7);
    assertThat(cache.isUnchanged(row("b"))).isTrue();
    write(cache, "c", 3, 8);
    assertThat(cache.isUnchanged(row("b"))).isFalse();
  }

  @Test
  void deletingFirstKeyOfSegmentRemovesPreviousSegment() {
    add(cache, "a", "b", 7);
    add(cache, "b", "d", 7);
    StoreWrites writes = new StoreWrites();
    writes.delete(row("b"));
    cache.onWritten(writes.all(), 7, 8);
    assertThat(cache.get(row("a"), 8)).isNull();
    assertThat(cache.get(row("b"), 8)).isNull();
  }

  @Test
  void segmentWrittenSinceItWasReadIsRejected() {
    write(cache, "c", 8, 8);
    add(cache, "b", "d", 7);
    add(cache, "d", "f", 7);
    assertThat(cache.get(row("b"), 8)).isNull();
    assertThat(cache.get(row("d"), 8)).isNotNull();
  }

  @Test
  void segmentOlderThanRecentWritesIsRejected() {
    write(cache, "c", 8, 8);
    for (int i = 0; i < 5_000; i++) {
      write(cache, "x", 1, 9);
    }
    add(cache, "b", "d", 7);
    assertThat(cache.get(row("b"), 9)).isNull();
    add(cache, "b", "d", 9);
    assertThat(cache.get(row("b"), 9)).isNotNull();
  }

  @Test
  void segmentReadAtRevisionBeforeCacheWasCreatedIsRejected() {
    RangeCache afterRestart = new RangeCache(LARGE, 1, 8);
    add(afterRestart, "b", "d", 7);
    assertThat(afterRestart.get(row("b"), 8)).isNull(); // "c" may have been written at revision 8
    add(afterRestart, "b", "d", 8);
    assertThat(afterRestart.get(row("b"), 8)).isNotNull();
  }

  @Test
  void writeToLongKeyRejectsAllOlderSegments() {
    String longKey = "x".repeat(300);
    write(cache, longKey, 8, 8);
    add(cache, "b", "d", 7);
    assertThat(cache.get(row("b"), 8)).isNull(); // the long key may be in the segment
    add(cache, "b", "d", 8);
    assertThat(cache.get(row("b"), 8)).isNotNull();
  }

  @Test
  void segmentBeforeDeletedBoundaryIsRejected() {
    StoreWrites writes = new StoreWrites();
    writes.delete(row("d"));
    cache.onWritten(writes.all(), 7, 8);
    add(cache, "b", "d", 7);
    assertThat(cache.get(row("b"), 8)).isNull();
  }

  @Test
  void countedSegmentDoesNotReplaceValues() {
    add(cache, "b", "d", 7);
    TreeMap<byte[], Segment> counted = new TreeMap<>(Arrays::compareUnsigned);
    counted.put(row("b"), new Segment(row("b"), row("d"), 2, null, 8));
    cache.add(counted, 8);
    assertThat(cache.get(row("b"), 8)).extracting(Segment::encoded).isNotNull();
  }

  @Test
  void sizeStaysWithinLimit() {
    RangeCache small = new RangeCache(1_000, 1, 1);
    for (char c = 'a'; c < 'z'; c++) {
      add(small, String.valueOf(c), String.valueOf((char) (c + 1)), 7);
      assertThat(small.bytes()).isLessThanOrEqualTo(1_000);
    }
    assertThat(small.bytes()).isPositive();
    for (char c = 'a'; c < 'z'; c++) {
      write(small, String.valueOf(c), 8, 8);
    }
    assertThat(small.bytes()).isZero();
  }

  private static void add(RangeCache cache, String from, String to, long revision) {
    TreeMap<byte[], Segment> segments = new TreeMap<>(Arrays::compareUnsigned);
    ByteString encoded = ByteString.copyFromUtf8(from + to);
    segments.put(row(from), new Segment(row(from), row(to), 2, encoded, revision));
    cache.add(segments, revision);
  }

  /** Reports a put to a key with the given create revision. */
  private static void write(RangeCache cache, String key, long create, long revision) {
    StoreWrites writes = new StoreWrites();
    VersionRow version =
        VersionRow.of(new HistoryPosition(revision, 0), create, 1, 0, ByteString.EMPTY);
    writes.put(row(key), version.encode());
    cache.onWritten(writes.all(), revision - 1, revision);
  }

  private static byte[] row(String key) {
    return Tables.latest(ByteString.copyFromUtf8(key));
  }
}
