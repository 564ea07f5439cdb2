package io.balsa.kv.metrics;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Connection;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.rpc.CallStatus;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs unary requests that take longer than {@code --warning-unary-request-duration}. Thread-safe. */
public final class SlowRequestLog implements CallObserver {
  private static final Logger log = LoggerFactory.getLogger(SlowRequestLog.class);

  private final long requestNanos;
  private final long readNanos;
  private final LogLimiter limiter = new LogLimiter();

  public SlowRequestLog(SlowLimits limits) {
    this.requestNanos = limits.request().toNanos();
    // As in etcd, --warning-apply-duration also applies to read-only requests.
    this.readNanos = Math.min(requestNanos, limits.apply().toNanos());
  }

  @Override
  public Events onStart(Rpc rpc, CallTransport transport) {
    return rpc.isUnary() ? new UnaryCall(rpc, transport.connection()) : Events.IGNORED;
  }

  private final class UnaryCall implements Events {
    private final Rpc rpc;
    private final Connection connection;
    private Message request = Empty.getDefaultInstance();
    private int responseBytes;

    UnaryCall(Rpc rpc, Connection connection) {
      this.rpc = rpc;
      this.connection = connection;
    }

    @Override
    public void onRequest(Message message) {
      request = message;
    }

    @Override
    public void onResponse(int bytes) {
      responseBytes = bytes;
    }

    @Override
    public void onClose(CallStatus status, long nanos) {
      // A wrong password is answered late on purpose, and has a log line of its own.
      if (nanos > readNanos && !KvError.AUTH_FAILED.text().equals(status.text())) {
        warnIfSlow(status, nanos);
      }
      request = Empty.getDefaultInstance(); // The transport may keep the call even longer.
    }

    private void warnIfSlow(CallStatus status, long nanos) {
      long limit = isRead(request) ? readNanos : requestNanos;
      OptionalLong omitted =
          nanos > limit ? limiter.admit(System.nanoTime()) : OptionalLong.empty();
      if (omitted.isPresent()) {
        String summary = RequestSummary.of(request);
        log.warn(
            "request took too long: {} took {} ms (limit {} ms), client {}, request {} bytes,"
                + " response {} bytes, status {}{}{}",
            rpc.fullName(),
            millis(nanos),
            millis(limit),
            address(connection.address()),
            request.getSerializedSize(),
            responseBytes,
            status.code(),
            summary.isEmpty() ? "" : ", " + summary,
            LogLimiter.suffix(omitted.getAsLong()));
      }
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

  private static String address(@Nullable InetSocketAddress client) {
    return client != null
        ? client.getAddress().getHostAddress() + ":" + client.getPort()
        : "in this process, on a Unix socket or through the JSON gateway";
  }
}
