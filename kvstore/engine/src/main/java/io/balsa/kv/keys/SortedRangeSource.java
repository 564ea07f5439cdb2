package io.balsa.kv.keys;

import io.balsa.kv.call.StreamPump;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.range.EncodedRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a complete range response into chunks. Serves requests with a sort target other than the key and without a
 * sort order. etcd sorts each chunk separately, and therefore repeats some keys and omits others.
 */
final class SortedRangeSource implements StreamPump.Source<RangeChunk> {
  private final RangeResponse whole;
  private int sentKeys;
  private boolean done;

  SortedRangeSource(RangeResponse whole) {
    this.whole = whole;
  }

  @Override
  public @Nullable RangeChunk next() {
    if (done) {
      return null;
    }
    RangeResponse.Builder chunk = RangeResponse.newBuilder();
    long bytes = 0;
    while (sentKeys < whole.getKvsCount() && bytes < RangeStreamSource.CHUNK_BYTES) {
      bytes += whole.getKvs(sentKeys).getSerializedSize();
      chunk.addKvs(whole.getKvs(sentKeys));
      sentKeys++;
    }
    if (sentKeys == whole.getKvsCount()) {
      done = true;
      chunk.setHeader(whole.getHeader()).setCount(whole.getCount()).setMore(whole.getMore());
    }
    return new RangeChunk(
        new EncodedRange(whole.getHeader().getRevision(), List.of(chunk.build().toByteString())));
  }

  @Override
  public void close() {}
}
