package io.balsa.kv.metrics;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Describes requests in log lines by their keys. Never contains values, which may be secret. Stateless. */
final class RequestSummary {
  private static final int KEY_BYTES_MAX = 100;

  private RequestSummary() {}

  /** Returns a text such as {@code key "a" to "b"}; empty for requests without keys. */
  static String of(@Nullable Object request) {
    return switch (request) {
      case RangeRequest range -> keys(range.getKey(), range.getRangeEnd());
      case PutRequest put -> keys(put.getKey(), ByteString.EMPTY);
      case DeleteRangeRequest delete -> keys(delete.getKey(), delete.getRangeEnd());
      case TxnRequest txn -> txn(txn);
      case null, default -> "";
    };
  }

  private static String txn(TxnRequest txn) {
    int operations = txn.getSuccessCount() + txn.getFailureCount();
    String first =
        Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
            .findFirst()
            .map(RequestSummary::operation)
            .orElse("");
    return operations + " operations" + (first.isEmpty() ? "" : ", first " + first);
  }

  private static String operation(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> of(operation.getRequestRange());
      case REQUEST_PUT -> of(operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> of(operation.getRequestDeleteRange());
      case REQUEST_TXN, REQUEST_NOT_SET -> "";
    };
  }

  private static String keys(ByteString key, ByteString end) {
    return "key " + quoted(key) + (end.isEmpty() ? "" : " to " + quoted(end));
  }

  /** Escapes control characters, because they could forge log lines. */
  private static String quoted(ByteString key) {
    boolean isLong = key.size() > KEY_BYTES_MAX;
    ByteString shown = isLong ? key.substring(0, KEY_BYTES_MAX) : key;
    return '"' + TextFormat.escapeBytes(shown) + (isLong ? "…" : "") + '"';
  }
}
