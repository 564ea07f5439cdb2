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

/** A view that holds a reference to the state that was published when the view was opened. */
final class SnapshotReadView implements ReadView {
  private final PublishedState published;
  private final MvccReader reader;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Creates a view. Takes ownership of the caller's reference to the published state.
   *
   * @param reader reads the published state
   */
  SnapshotReadView(PublishedState published, MvccReader reader) {
    this.published = published;
    this.reader = reader;
  }

  @Override
  public long currentRevision() {
    return published.state().revision();
  }

  @Override
  public long compactedRevision() {
    return published.state().compacted();
  }

  @Override
  public AuthState auth() {
    return published.auth();
  }

  @Override
  public RangeResponse range(RangeRequest request, ResultMemory memory) {
    ensureOpen();
    return new RangeQuery(request).evaluate(reader, counter(), memory);
  }

  @Override
  public EncodedRange encodedRange(RangeRequest request, ResultMemory memory) {
    ensureOpen();
    return new RangeQuery(request).evaluateEncoded(reader, published.rangeCache(), memory);
  }

  @Override
  public List<KeyValue> page(RangeRequest request, long keysMax, long bytesMax) {
    ensureOpen();
    return RangeQuery.page(request, reader, keysMax, bytesMax);
  }

  @Override
  public long count(RangeRequest request) {
    ensureOpen();
    return new RangeQuery(request).count(reader, published.rangeCache());
  }

  @Override
  public EncodedPage encodedPage(RangeRequest request, long keysMax, long bytesMax) {
    ensureOpen();
    return new RangeQuery(request).encodedPage(reader, published.rangeCache(), keysMax, bytesMax);
  }

  @Override
  public List<KeyChange> changes(ByteString key, long before, int limit) {
    ensureOpen();
    return KeyChanges.before(before, key, limit, reader);
  }

  @Override
  public LogTimes.Span locate(long unixMillis, long nowMillis) {
    ensureOpen();
    return RevisionStamps.locate(unixMillis, nowMillis, reader);
  }

  @Override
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

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      published.snapshot().close();
    }
  }
}
