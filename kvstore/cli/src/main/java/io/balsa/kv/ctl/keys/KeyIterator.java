package io.balsa.kv.ctl.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.KeySpan;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** Reads all keys of a range at one revision, page by page. Not thread-safe. */
final class KeyIterator implements Iterator<KeyValue> {
  private static final int PAGE_KEYS = 1000;
  private static final int PAGE_VALUES = 50;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final Client client;
  private final ByteString end;
  private final boolean isKeysOnly;
  private ByteString start;
  private long revision;
  private Iterator<KeyValue> page = List.<KeyValue>of().iterator();
  private boolean isLastPage;

  /** @param revision 0 for the current one */
  KeyIterator(Client client, KeySpan span, long revision, boolean isKeysOnly) {
    this.client = client;
    this.start = span.key();
    this.end = span.end();
    this.revision = revision;
    this.isKeysOnly = isKeysOnly;
    load();
  }

  /** Returns the revision at which all keys are read. */
  long revision() {
    return revision;
  }

  private void load() {
    RangeResponse response =
        client
            .stub(KVGrpc::newBlockingStub)
            .range(
                RangeRequest.newBuilder()
                    .setKey(start)
                    .setRangeEnd(end)
                    .setRevision(revision)
                    .setKeysOnly(isKeysOnly)
                    .setLimit(isKeysOnly ? PAGE_KEYS : PAGE_VALUES)
                    .build());
    revision = revision == 0 ? response.getHeader().getRevision() : revision;
    isLastPage = !response.getMore();
    page = response.getKvsList().iterator();
    if (!isLastPage) {
      start = response.getKvs(response.getKvsCount() - 1).getKey().concat(ZERO);
    }
  }

  @Override
  public boolean hasNext() {
    if (!page.hasNext() && !isLastPage) {
      load();
    }
    return page.hasNext();
  }

  @Override
  public KeyValue next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.next();
  }
}
