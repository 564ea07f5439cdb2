package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Computes an upper bound for the bytes that a command adds to a prefix. Deletions aren't subtracted.
 *
 * @param currentSize returns the size of a key with its value, which a put replaces, or a lower bound
 */
record PrefixGrowth(ByteString prefix, ToLongFunction<ByteString> currentSize) {

  long of(KvCommandOrBuilder command) {
    return switch (command.getBodyCase()) {
      case PUT -> of(command.getPut());
      case TXN -> of(command.getTxn());
      default -> 0;
    };
  }

  private long of(PutRequest put) {
    if (put.getIgnoreValue() || !put.getKey().startsWith(prefix)) {
      return 0;
    }
    return (long) put.getKey().size()
        + put.getValue().size()
        - currentSize.applyAsLong(put.getKey());
  }

  /** The comparisons aren't evaluated yet, so the larger branch counts. */
  private long of(TxnRequest txn) {
    return Math.max(of(txn.getSuccessList()), of(txn.getFailureList()));
  }

  private long of(List<RequestOp> branch) {
    long sum = 0;
    for (RequestOp op : branch) {
      if (op.hasRequestPut()) {
        sum += of(op.getRequestPut());
      } else if (op.hasRequestTxn()) {
        sum += of(op.getRequestTxn());
      }
    }
    return sum;
  }
}
