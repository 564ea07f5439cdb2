package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeRequest.SortOrder;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.RangeSink;
import io.balsa.kv.state.mvcc.VersionCursor;
import io.balsa.kv.state.store.OrderedReader.Direction;
import java.util.ArrayList;
import java.util.List;

/** Evaluates one range request. Immutable and thread-safe. */
public final class RangeQuery {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final RangeRequest request;
  private final SortOrder order;

  /** @throws io.balsa.kv.api.KvException if the request is invalid */
  public RangeQuery(RangeRequest request) {
    check(request);
    this.request = request;
    boolean sorted = request.getSortOrder() != SortOrder.NONE;
    boolean byKey = request.getSortTarget() == SortTarget.KEY;
    // If a request has a sort target but no sort order, the order is ascending.
    this.order = sorted || byKey ? request.getSortOrder() : SortOrder.ASCEND;
  }

  /** @throws io.balsa.kv.api.KvException if the request is invalid */
  public static void check(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      throw KvError.EMPTY_KEY.exception();
    }
    if (request.getSortOrder() == SortOrder.UNRECOGNIZED
        || request.getSortTarget() == SortTarget.UNRECOGNIZED) {
      throw KvError.INVALID_SORT_OPTION.exception();
    }
  }

  /**
   * Evaluates the request. The response header contains the current revision, even if the request reads an older one.
   *
   * @param counter counts keys in the state that {@code reader} reads
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public RangeResponse evaluate(MvccReader reader, KeyCounter counter, ResultMemory memory) {
    RangeSink.ResponseBuilder message = new RangeSink.ResponseBuilder(reader.revision(), memory);
    evaluate(reader, counter, message, memory);
    return message.build();
  }

  /**
   * Like {@link #evaluate}, but returns the response in encoded form and without a header.
   *
   * @param cache the cached segments of the state that {@code reader} reads
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public EncodedRange evaluateEncoded(MvccReader reader, RangeCache cache, ResultMemory memory) {
    RangeEncoder encoder = new RangeEncoder(reader.revision(), memory);
    boolean many = !request.getRangeEnd().isEmpty();
    if (many && !isDescending() && isStoreOrder(reader)) {
      reader.ensureReadable(request.getRevision());
      long limit = request.getCountOnly() ? 0 : limit();
      long count = readAndCount(reader, cache, encoder, limit);
      encoder.end(count, !request.getCountOnly() && count > limit);
    } else {
      evaluate(reader, KeyCounter.of(reader, cache), encoder, memory);
    }
    return encoder.build();
  }

  /**
   * Returns the number of keys in the range. Ignores the request's limit and filters.
   *
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public long count(MvccReader reader, RangeCache cache) {
    reader.ensureReadable(request.getRevision());
    RangeEncoder unused = new RangeEncoder(reader.revision(), ResultMemory.UNLIMITED);
    return readAndCount(reader, cache, unused, 0);
  }

  private long readAndCount(
      MvccReader reader, RangeCache cache, RangeEncoder encoder, long keysMax) {
    return new CachedRangeReader(reader, cache, encoder, selection(reader, keysMax, Long.MAX_VALUE))
        .readAndCount(request.getKey(), request.getRangeEnd());
  }

  /**
   * Reads the first keys of a range in key order, without counting the rest. Ignores the request's limit, sort order and
   * filters.
   *
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public EncodedPage encodedPage(MvccReader reader, RangeCache cache, long keysMax, long bytesMax) {
    reader.ensureReadable(request.getRevision());
    RangeEncoder encoder = new RangeEncoder(reader.revision(), ResultMemory.UNLIMITED);
    CachedRangeReader page =
        new CachedRangeReader(reader, cache, encoder, selection(reader, keysMax, bytesMax));
    ByteString next = page.readPage(request.getKey(), request.getRangeEnd());
    return new EncodedPage(encoder.build(), page.count(), next);
  }

  private CachedRangeReader.Selection selection(MvccReader reader, long keysMax, long bytesMax) {
    long revision = request.getRevision() > 0 ? request.getRevision() : reader.revision();
    return new CachedRangeReader.Selection(revision, !request.getKeysOnly(), keysMax, bytesMax);
  }

  private void evaluate(
      MvccReader reader, KeyCounter counter, RangeSink sink, ResultMemory memory) {
    reader.ensureReadable(request.getRevision());
    if (isStoreOrder(reader)) {
      scan(reader, counter, sink, memory);
    } else {
      collectAndSort(reader, sink, memory);
    }
  }

  /**
   * Reads the first keys of a range in key order.
   *
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public static List<KeyValue> page(
      RangeRequest request, MvccReader reader, long keysMax, long bytesMax) {
    check(request);
    reader.ensureReadable(request.getRevision());
    List<KeyValue> kvs = new ArrayList<>();
    long bytes = 0;
    try (VersionCursor cursor =
        reader.at(request.getRevision(), request.getKey(), request.getRangeEnd())) {
      while (kvs.size() < keysMax && bytes < bytesMax && cursor.next()) {
        KeyValue kv = request.getKeysOnly() ? cursor.readKeyOnly() : cursor.read();
        kvs.add(kv);
        bytes += kv.getSerializedSize();
      }
    }
    return kvs;
  }

  /** Returns whether a scan of the store yields the keys in the requested order, without sorting or filtering. */
  private boolean isStoreOrder(MvccReader reader) {
    if (request.getCountOnly()) {
      return true;
    }
    boolean down = order == SortOrder.DESCEND;
    return request.getSortTarget() == SortTarget.KEY
        && !isFiltered()
        && (!down || reader.isLatest(request.getRevision()));
  }

  /** Reads keys up to the limit and counts the rest. */
  private void scan(MvccReader reader, KeyCounter counter, RangeSink sink, ResultMemory memory) {
    long limit = request.getCountOnly() ? 0 : limit();
    long count = 0;
    boolean hasCounter = reader.isLatest(request.getRevision()) && !request.getRangeEnd().isEmpty();
    try (VersionCursor cursor = openCursor(reader)) {
      while (cursor.next()) {
        memory.onRow();
        if (count < limit) {
          cursor.readInto(sink, !request.getKeysOnly());
        } else if (hasCounter) {
          count += countRest(cursor.key(), counter, memory);
          break;
        }
        count++;
      }
    }
    sink.end(count, !request.getCountOnly() && count > limit);
  }

  /** Counts the keys that a scan hasn't read yet. */
  private long countRest(ByteString nextKey, KeyCounter counter, ResultMemory memory) {
    return isDescending()
        ? counter.count(request.getKey(), nextKey.concat(ZERO), memory)
        : counter.count(nextKey, request.getRangeEnd(), memory);
  }

  private boolean isDescending() {
    return order == SortOrder.DESCEND && !request.getCountOnly();
  }

  private VersionCursor openCursor(MvccReader reader) {
    if (isDescending()) {
      return reader.latest(request.getKey(), request.getRangeEnd(), Direction.DOWN);
    }
    return reader.at(request.getRevision(), request.getKey(), request.getRangeEnd());
  }

  private long limit() {
    return request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
  }

  /**
   * Reads the whole range, filters and sorts the keys, and applies the limit. As in etcd, if a request has a sort target
   * but no sort order and no filter, only the first {@code limit + 1} keys of the range are sorted.
   */
  private void collectAndSort(MvccReader reader, RangeSink sink, ResultMemory memory) {
    boolean valueSorted = request.getSortTarget() == SortTarget.VALUE;
    boolean withValues = !request.getKeysOnly() || valueSorted;
    boolean limitFirst = request.getSortOrder() == SortOrder.NONE && !isFiltered();
    SortedKeys selected = new SortedKeys(request.getSortTarget(), isDescending(), limit(), memory);
    long count = 0;
    try (VersionCursor cursor =
        reader.at(request.getRevision(), request.getKey(), request.getRangeEnd())) {
      while (cursor.next()) {
        memory.onRow();
        count++;
        if (limitFirst && selected.hasMore()) {
          continue;
        }
        KeyValue kv = withValues ? cursor.read() : cursor.readKeyOnly();
        memory.onValue(kv.getValue().size());
        if (passes(kv)) {
          selected.add(kv);
        }
      }
    }
    selected.drain(
        kv -> sink.add(request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv));
    sink.end(count, selected.hasMore());
  }

  private boolean isFiltered() {
    return request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0;
  }

  private boolean passes(KeyValue kv) {
    return isWithin(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
        && isWithin(
            kv.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  /** Returns whether a revision is within inclusive bounds. A bound of 0 means unbounded. */
  private static boolean isWithin(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }
}
