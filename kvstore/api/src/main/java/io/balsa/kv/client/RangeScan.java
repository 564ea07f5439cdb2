package io.balsa.kv.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.NoSuchElementException;

/** Reads all keys of a range at one revision, page by page. Blocks while it reads a page. Not thread-safe. */
public final class RangeScan implements Iterator<KeyValue> {
  /** Each page takes a round trip, so pages double until they have this size or {@link #GROWN_KEYS_MAX}. */
  private static final int PAGE_BYTES = 2 << 20;

  private static final int GROWN_KEYS_MAX = 1000;

  /** The maximum response size for an enlarged page. If the page meets much larger values, gRPC refuses it before it takes memory. */
  private static final int GROWN_BYTES_MAX = 4 * PAGE_BYTES;

  private final KVGrpc.KVBlockingStub kv;
  private final long firstLimit;
  private final RangeRequest.Builder request;
  private RangeResponse page;
  private int position;

  RangeScan(KVGrpc.KVBlockingStub kv, RangeRequest first) {
    this.kv = kv;
    this.firstLimit = first.getLimit();
    this.request = first.toBuilder();
    this.page = kv.range(first);
    if (first.getRevision() <= 0) {
      request.setRevision(page.getHeader().getRevision());
    }
  }

  /** Returns the revision at which all keys are read. */
  public long revision() {
    return request.getRevision();
  }

  @Override
  public boolean hasNext() {
    if (position == page.getKvsCount() && page.getMore()) {
      ByteString last = page.getKvs(position - 1).getKey();
      request.setKey(last.concat(KeySpan.ZERO));
      page = nextPage();
      position = 0;
    }
    return position < page.getKvsCount();
  }

  private RangeResponse nextPage() {
    long limit =
        Math.min(
            GROWN_KEYS_MAX, request.getLimit() * (page.getSerializedSize() < PAGE_BYTES ? 2 : 1));
    if (limit > firstLimit) {
      try {
        return kv.withMaxInboundMessageSize(GROWN_BYTES_MAX).range(request.setLimit(limit).build());
      } catch (StatusRuntimeException e) {
        Status.Code code = e.getStatus().getCode();
        if (code != Status.Code.RESOURCE_EXHAUSTED && code != Status.Code.DEADLINE_EXCEEDED) {
          throw e;
        }
      }
    }
    return kv.range(request.setLimit(firstLimit).build());
  }

  @Override
  public KeyValue next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.getKvs(position++);
  }
}
