package io.balsa.kv.http.latency;

import com.google.protobuf.MessageLite;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.rpc.wire.WireMessage;
import io.balsa.kv.state.range.EncodedRange;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs unary requests that take longer than {@code --warning-unary-request-duration}. Thread-safe. */
public final class SlowRequestLog {
  private static final Logger log = LoggerFactory.getLogger(SlowRequestLog.class);

  private final long requestNanos;
  private final long readNanos;
  private final LogLimiter limiter = new LogLimiter();

  /**
   * A completed request.
   *
   * @param method such as {@code etcdserverpb.KV/Range}
   * @param connection the transport attributes, which contain the client's address
   */
  public record Completed(
      String method,
      Attributes connection,
      @Nullable Object request,
      @Nullable Object response,
      Status.Code status) {}

  public SlowRequestLog(SlowLimits limits) {
    this.requestNanos = limits.request().toNanos();
    // etcd applies its limit for commands to requests that only read, too.
    this.readNanos = Math.min(requestNanos, limits.apply().toNanos());
  }

  /** Returns whether the duration exceeds the lowest limit. Must be fast, because it is called for every request. */
  public boolean isCandidate(long nanos) {
    return nanos > readNanos;
  }

  public void onCompleted(Completed call, long nanos) {
    long limit = isRead(call.request()) ? readNanos : requestNanos;
    if (nanos <= limit) {
      return;
    }
    OptionalLong omitted = limiter.admit(System.nanoTime());
    if (omitted.isPresent()) {
      String summary = RequestSummary.of(call.request());
      log.warn(
          "request took too long: {} took {} ms (limit {} ms), client {}, request {} bytes,"
              + " response {} bytes, status {}{}{}",
          call.method(),
          millis(nanos),
          millis(limit),
          address(call.connection()),
          size(call.request()),
          size(call.response()),
          call.status(),
          summary.isEmpty() ? "" : ", " + summary,
          LogLimiter.suffix(omitted.getAsLong()));
    }
  }

  private static boolean isRead(@Nullable Object request) {
    return request instanceof RangeRequest
        || (request instanceof TxnRequest txn && RequestValidator.isReadOnly(txn));
  }

  static String millis(long nanos) {
    long millis = TimeUnit.NANOSECONDS.toMillis(nanos);
    return millis > 0 ? Long.toString(millis) : String.format(Locale.ROOT, "%.3f", nanos / 1e6);
  }

  private static String address(Attributes connection) {
    SocketAddress address = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return address instanceof InetSocketAddress client
        ? client.getAddress().getHostAddress() + ":" + client.getPort()
        : "in this process or through the JSON gateway";
  }

  /** Returns the encoded size of a message; 0 for null. */
  public static int size(@Nullable Object message) {
    if (message instanceof MessageLite encodable) {
      return encodable.getSerializedSize();
    }
    if (message instanceof EncodedRange range) {
      return range.size();
    }
    return message instanceof WireMessage wire ? wire.size() : 0;
  }
}
