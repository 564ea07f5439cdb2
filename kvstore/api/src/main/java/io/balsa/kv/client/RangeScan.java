package io.balsa.kv.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import java.util.Iterator;
import java.util.NoSuchElementException;

/** Reads all keys of a range at one revision, page by page. Blocks while it reads a page. Not thread-safe. */
public final class RangeScan implements Iterator<KeyValue> {
  private final KVGrpc.KVBlockingStub kv;
  private final RangeRequest.Builder request;
  private RangeResponse page;
  private int position;

  RangeScan(KVGrpc.KVBlockingStub kv, RangeRequest first) {
    this.kv = kv;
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
      page = kv.range(request.setKey(last.concat(KeySpan.ZERO)).build());
      position = 0;
    }
    return position < page.getKvsCount();
  }

  @Override
  public KeyValue next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.getKvs(position++);
  }
}
