package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.state.mvcc.MvccReader;

/**
 * Counts the current keys of a range. Responses to range requests contain the number of all keys in the range, even if the
 * request has a limit of one key.
 */
@FunctionalInterface
public interface KeyCounter {

  /** @param end the exclusive end of the range, as in a request */
  long count(ByteString key, ByteString end, ResultMemory memory);

  /** Returns a counter that reads only the rows that aren't in a cached segment. */
  static KeyCounter of(MvccReader reader, RangeCache cache) {
    CachedRangeReader.Selection none =
        new CachedRangeReader.Selection(reader.revision(), false, 0, Long.MAX_VALUE);
    return (key, end, memory) ->
        new CachedRangeReader(reader, cache, new RangeEncoder(reader.revision(), memory), none)
            .readAndCount(key, end);
  }
}
