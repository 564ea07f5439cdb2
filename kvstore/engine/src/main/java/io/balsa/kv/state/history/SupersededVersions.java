package io.balsa.kv.state.history;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.rows.HistoryPosition;
import java.util.BitSet;

/**
 * Decides which versions no longer exist at a revision, in constant memory. A Bloom filter of the superseded positions
 * saves the look-up for most of the other versions. Not thread-safe.
 */
final class SupersededVersions {
  /** The size of the Bloom filter in bits (512 KiB). */
  static final int FILTER_BITS = 1 << 22;

  /**
   * The multiplier of the revision in the filter's hash. It is odd, and above the usual limit for the operations of a
   * transaction, so that neighbouring positions don't collide.
   */
  private static final int REVISION_FACTOR = 131;

  private final BitSet filter = new BitSet();
  private final int filterBits;
  private final MvccReader reader;
  private final long revision;

  SupersededVersions(MvccReader reader, long revision, int filterBits) {
    this.reader = reader;
    this.revision = revision;
    this.filterBits = filterBits;
  }

  void add(HistoryPosition position) {
    filter.set(bit(position));
  }

  /** Returns whether the version of a key was superseded. All superseded versions must have been added. */
  boolean contains(HistoryPosition position, ByteString key) {
    return filter.get(bit(position))
        && !key.isEmpty()
        && !position.equals(reader.positionAt(revision, key));
  }

  private int bit(HistoryPosition position) {
    return Math.floorMod(position.revision() * REVISION_FACTOR + position.sub(), filterBits);
  }
}
