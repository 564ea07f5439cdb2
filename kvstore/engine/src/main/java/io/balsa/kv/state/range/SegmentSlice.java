package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive keys of a cached segment, for ranges and pages that begin or end within the segment.
 *
 * @param from the start of the first key-value pair in the encoded segment
 * @param to the end of the last key-value pair
 * @param next the first key after the slice if it is in the segment and in the range; otherwise null
 */
record SegmentSlice(int from, int to, int keys, @Nullable ByteString next) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /**
   * Selects the keys from {@code fromKey} up to a limit. A segment has about 64 keys, so finding them needs no index.
   *
   * @param encoded the {@code kvs} fields of a range response
   * @param endKey the exclusive end of the range; null if all following keys of the segment are in the range
   * @param bytesMax the slice ends with the key that reaches this size
   */
  static SegmentSlice of(
      ByteString encoded,
      ByteString fromKey,
      @Nullable ByteString endKey,
      long keysMax,
      long bytesMax) {
    CodedInputStream in = encoded.newCodedInput();
    in.enableAliasing(true);
    int from = -1;
    int keys = 0;
    try {
      while (!in.isAtEnd()) {
        int start = in.getTotalBytesRead();
        ByteString key = readKey(in);
        if (from < 0 && ORDER.compare(key, fromKey) >= 0) {
          from = start;
        }
        boolean isAfterRange = endKey != null && ORDER.compare(key, endKey) >= 0;
        if (isAfterRange || (from >= 0 && (keys >= keysMax || start - from >= bytesMax))) {
          return new SegmentSlice(from < 0 ? start : from, start, keys, isAfterRange ? null : key);
        }
        keys += from < 0 ? 0 : 1;
      }
    } catch (IOException e) {
      throw new UncheckedIOException("a cached segment isn't a list of keys", e);
    }
    return new SegmentSlice(from < 0 ? encoded.size() : from, encoded.size(), keys, null);
  }

  /** Reads the key of a key-value pair, which is its first field, and skips the other fields. */
  private static ByteString readKey(CodedInputStream in) throws IOException {
    int unusedKvsTag = in.readTag();
    int size = in.readRawVarint32();
    int end = in.getTotalBytesRead() + size;
    int unusedKeyTag = in.readTag();
    ByteString key = in.readBytes();
    in.skipRawBytes(end - in.getTotalBytesRead());
    return key;
  }
}
