package io.balsa.kv.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.StreamPump;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeRequest.SortOrder;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.range.EncodedPage;
import io.balsa.kv.state.range.EncodedRange;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Splits a range response into chunks. The merged chunks equal the response to a plain Range request. All chunks are
 * read at the same revision, but each from a new view of the store, so that a slow client doesn't delay compaction. The
 * stream fails if its revision is compacted before the last chunk has been read.
 */
final class RangeStreamSource implements StreamPump.Source<RangeChunk> {
  /** The maximum number of keys in the first chunk. A small first chunk reaches the client quickly. */
  private static final int FIRST_CHUNK_KEYS = 10;

  /** The number of small chunks after which the stream counts as a long read, and must take turns with those of other clients. */
  private static final int SHORT_CHUNKS = 2;

  static final long CHUNK_BYTES = 512 * 1024;

  /** The memory to reserve for a chunk, which can be larger than {@link #CHUNK_BYTES}. */
  static final long MESSAGE_BYTES = 2 * CHUNK_BYTES;

  private final RangeRequest request;
  private final Supplier<ReadView> views;
  private final @Nullable Caller caller;
  private final LongFunction<ResponseHeader.Builder> header;

  /** The remaining range; null before the first chunk. */
  private @Nullable RangeRequest remaining;

  private @Nullable ResponseHeader head;
  private int sentChunks;
  private long sentKeys;

  private boolean done;

  /**
   * @param caller the user, whose permissions are checked again for each chunk; null if not authenticated
   */
  RangeStreamSource(
      RangeRequest request,
      Supplier<ReadView> views,
      @Nullable Caller caller,
      LongFunction<ResponseHeader.Builder> header) {
    this.request = request;
    this.views = views;
    this.caller = caller;
    this.header = header;
  }

  /**
   * Rejects the same requests as etcd. A sort target without a sort order is accepted; see {@link SortedRangeSource}.
   *
   * @throws CallException if the request has sort orders or filters that a stream doesn't support
   */
  static void check(RangeRequest request) {
    boolean isKeyOrder =
        request.getSortTarget() == SortTarget.KEY && request.getSortOrder() == SortOrder.ASCEND;
    if (request.getSortOrder() != SortOrder.NONE && !isKeyOrder) {
      throw unimplemented("RangeStream does not support custom sort orders");
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0) {
      throw unimplemented("RangeStream does not support revision filters");
    }
  }

  private static RuntimeException unimplemented(String text) {
    return new CallException(Code.UNIMPLEMENTED, text);
  }

  /**
   * Returns whether the next chunk must take turns with other clients' long reads, which is the case after the first small
   * chunks. With a limit or {@code count_only}, it is so from the start, because counting may visit all keys.
   */
  @Override
  public boolean isLong() {
    return !done
        && (sentChunks >= SHORT_CHUNKS || request.getCountOnly() || request.getLimit() > 0);
  }

  @Override
  public @Nullable RangeChunk next() {
    if (done) {
      return null;
    }
    try (ReadView view = views.get()) {
      Permissions.of(view.auth(), caller).range(request);
      return new RangeChunk(chunk(view));
    }
  }

  private EncodedRange chunk(ReadView view) {
    if (remaining == null || head == null) {
      long now = view.currentRevision();
      head = header.apply(now).build();
      remaining =
          request.getRevision() > 0 ? request : request.toBuilder().setRevision(now).build();
    }
    if (request.getCountOnly()) {
      done = true;
      return new EncodedRange(head.getRevision(), List.of())
          .with(end(head, view.count(remaining), false));
    }
    long keysLeft = request.getLimit() > 0 ? request.getLimit() - sentKeys : Long.MAX_VALUE;
    long keysMax = sentChunks == 0 ? Math.min(FIRST_CHUNK_KEYS, keysLeft) : keysLeft;
    long bytesMax = isLong() ? CHUNK_BYTES : MemoryBudget.SMALL_BYTES;
    EncodedPage page = view.encodedPage(remaining, keysMax, bytesMax);
    sentChunks++;
    sentKeys += page.keys();
    ByteString next = page.next();
    if (next == null) {
      done = true;
      return page.range().with(end(head, sentKeys, false));
    }
    remaining = remaining.toBuilder().setKey(next).build();
    if (sentKeys == request.getLimit()) {
      done = true;
      return page.range().with(end(head, sentKeys + view.count(remaining), true));
    }
    return page.range();
  }

  /** Returns the fields that only the last chunk contains. */
  private static RangeResponse end(ResponseHeader head, long count, boolean more) {
    return RangeResponse.newBuilder().setHeader(head).setCount(count).setMore(more).build();
  }

  @Override
  public void close() {}
}
