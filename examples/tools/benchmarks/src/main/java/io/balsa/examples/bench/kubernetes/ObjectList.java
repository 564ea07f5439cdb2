package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A list of all objects of a resource at one revision, page by page or as a stream. Used only on the connections'
 * thread.
 */
final class ObjectList {
  /** The page size that stands for a single response stream. */
  static final int STREAM = 0;

  /** The page size of API servers if the store doesn't support streams. */
  private static final int PAGE_SIZE_WITHOUT_STREAM = 10_000;

  private final Supplier<ManagedChannel> channels;
  private final ByteString prefix;
  private final StoreCalls.Reply reply;
  private int pageSize;
  private ByteString next;
  private long revision;

  private ObjectList(
      Supplier<ManagedChannel> channels, ByteString prefix, int pageSize, StoreCalls.Reply reply) {
    this.channels = channels;
    this.prefix = prefix;
    this.pageSize = pageSize;
    this.reply = reply;
    this.next = prefix;
  }

  /**
   * Requests the complete list, and replies with its revision.
   *
   * @param pageSize the number of objects per response, or {@link #STREAM}
   */
  static void all(
      Supplier<ManagedChannel> channels, ByteString prefix, int pageSize, StoreCalls.Reply reply) {
    new ObjectList(channels, prefix, pageSize, reply).request();
  }

  private void request() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(next)
            .setRangeEnd(KeySpan.ofPrefix(prefix).end())
            .setLimit(pageSize)
            .setRevision(revision)
            .build();
    AtomicBoolean more = new AtomicBoolean();
    AsyncCall.start(
        channels.get(),
        pageSize == STREAM ? ListPage.RANGE_STREAM : ListPage.RANGE,
        request,
        page -> {
          more.set(page.more());
          revision = revision == 0 ? page.revision() : revision;
          next = page.lastKey().concat(KeySpan.ZERO);
        },
        status -> {
          if (status.getCode() == Status.Code.UNIMPLEMENTED && pageSize == STREAM) {
            pageSize = PAGE_SIZE_WITHOUT_STREAM;
            request();
          } else if (!status.isOk()) {
            reply.ended(StoreCalls.text(status), 0);
          } else if (more.get()) {
            request();
          } else {
            reply.ended("", revision);
          }
        });
  }
}
