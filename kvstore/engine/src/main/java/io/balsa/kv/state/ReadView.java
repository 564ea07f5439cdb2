package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.KeyChanges;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.RevisionStamps;
import io.balsa.kv.state.range.EncodedPage;
import io.balsa.kv.state.range.EncodedRange;
import io.balsa.kv.state.range.KeyCounter;
import io.balsa.kv.state.range.RangeQuery;
import io.balsa.kv.state.txn.TxnEvaluator;
import io.balsa.raft.archive.LogTimes;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A consistent view of the state at one log position. Opening a view is cheap, but an open view prevents the store from
 * deleting old data and should be closed soon. Only one thread at a time may use a view. Any number of views may be
 * open.
 *
 * <p>Invalid requests throw {@link io.balsa.kv.api.KvException} with the API's error.
 */
public final class ReadView implements AutoCloseable {
  private final PublishedState published;
  private final MvccReader reader;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Creates a view. Takes ownership of the caller's reference to the published state.
   *
   * @param reader reads the published state
   */
  ReadView(PublishedState published, MvccReader reader) {
    this.published = published;
    this.reader = reader;
  }

  /** The current revision of this view; 1 for an empty store. */
  public long currentRevision() {
    return published.state().revision();
  }

  /** The oldest readable revision; -1 before the first compaction. */
  public long compactedRevision() {
    return published.state().compacted();
  }

  /** The users and roles against which reads from this view must be authorized. */
  public AuthState auth() {
    return published.auth();
  }

  /** Reads a range. The response header contains only the current revision; the server adds the other fields. */
  public RangeResponse range(RangeRequest request, ResultMemory memory) {
    ensureOpen();
    return new RangeQuery(request).evaluate(reader, counter(), memory);
  }

  /** Reads a small range, without a memory limit. */
  public RangeResponse range(RangeRequest request) {
    return range(request, ResultMemory.UNLIMITED);
  }

  /** Like {@link #range(RangeRequest, ResultMemory)}, but returns the response in encoded form and without a header. */
  public EncodedRange encodedRange(RangeRequest request, ResultMemory memory) {
    ensureOpen();
    return new RangeQuery(request).evaluateEncoded(reader, published.rangeCache(), memory);
  }

  /**
   * Reads the first keys of a range in key order without counting the rest. The request's sort order, filters and limit
   * are ignored.
   *
   * @param bytesMax the size limit of the page, which ends with the key that reaches this size
   */
  public List<KeyValue> page(RangeRequest request, long keysMax, long bytesMax) {
    ensureOpen();
    return RangeQuery.page(request, reader, keysMax, bytesMax);
  }

  /** Returns the number of keys in a range. */
  public long count(RangeRequest request) {
    ensureOpen();
    return new RangeQuery(request).count(reader, published.rangeCache());
  }

  /** Like {@link #page}, but returns the page in encoded form. */
  public EncodedPage encodedPage(RangeRequest request, long keysMax, long bytesMax) {
    ensureOpen();
    return new RangeQuery(request).encodedPage(reader, published.rangeCache(), keysMax, bytesMax);
  }

  /**
   * Returns the changes of a key before a revision, newest first, as far as they aren't compacted.
   *
   * @param before 0 for the latest changes
   */
  public List<KeyChange> changes(ByteString key, long before, int limit) {
    ensureOpen();
    return KeyChanges.before(before, key, limit, reader);
  }

  /** Returns the revisions directly before and after a time. Fails with COMPACTED if the remaining history doesn't determine them. */
  public LogTimes.Span locate(long unixMillis, long nowMillis) {
    ensureOpen();
    return RevisionStamps.locate(unixMillis, nowMillis, reader);
  }

  /** Evaluates a read-only transaction. All compares and ranges of the transaction see the same state. */
  public TxnResponse txnReadOnly(TxnRequest request, ResultMemory memory) {
    ensureOpen();
    return TxnEvaluator.ofRead(new ReadOps(reader, counter(), memory), memory)
        .evaluate(request, reader);
  }

  private KeyCounter counter() {
    return KeyCounter.of(reader, published.rangeCache());
  }

  /** The operations of a read-only transaction. */
  private record ReadOps(MvccReader reader, KeyCounter counter, ResultMemory memory)
      implements TxnEvaluator.Ops {
    @Override
    public RangeResponse range(RangeRequest request) {
      return new RangeQuery(request).evaluate(reader, counter, memory);
    }

    @Override
    public PutResponse put(PutRequest request) {
      throw new IllegalArgumentException("a read-only transaction contains a put");
    }

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
      throw new IllegalArgumentException("a read-only transaction contains a delete");
    }

    @Override
    public long revision() {
      return reader.revision();
    }
  }

  private void ensureOpen() {
    if (closed.get()) {
      throw new IllegalStateException("the view is closed");
    }
  }

  /** Releases the view's data. Closing a view twice has no effect. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      published.snapshot().close();
    }
  }
}
