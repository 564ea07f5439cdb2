package io.balsa.kv.model;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Estimates by how many bytes a command enlarges the store, with etcd's formula. Commands that free space (deletes,
 * compactions and lease revocations) cost 0, so that a full store still accepts them. Stateless and thread-safe.
 */
public final class SpaceCost {
  private static final long PUT_BYTES = 256;
  private static final long LEASE_BYTES = 64;

  private SpaceCost() {}

  public static long of(KvCommandOrBuilder command) {
    return switch (command.getBodyCase()) {
      case PUT, TXN -> ofPuts(command, SpaceCost::of);
      case LEASE_GRANT -> LEASE_BYTES;
      case FOLLOWED_CHANGES -> of(command.getFollowedChanges());
      default -> 0;
    };
  }

  private static long of(PutRequest put) {
    return PUT_BYTES + put.getKey().size() + put.getValue().size();
  }

  private static long of(FollowedChanges changes) {
    return of(changes.getRevisionsList()) + of(changes.getStagedList());
  }

  private static long of(List<FollowedRevision> pieces) {
    long sum = 0;
    for (FollowedRevision revision : pieces) {
      for (Event event : revision.getEventsList()) {
        KeyValue written = event.getKv();
        sum +=
            event.getType() == Event.EventType.PUT
                ? PUT_BYTES + written.getKey().size() + written.getValue().size()
                : 0;
      }
    }
    return sum;
  }

  /**
   * Adds up the costs of the puts in a command. Of a transaction, the more expensive branch counts, because its
   * comparisons aren't evaluated yet.
   */
  public static long ofPuts(KvCommandOrBuilder command, ToLongFunction<PutRequest> cost) {
    return switch (command.getBodyCase()) {
      case PUT -> cost.applyAsLong(command.getPut());
      case TXN -> ofPuts(command.getTxn(), cost);
      default -> 0;
    };
  }

  private static long ofPuts(TxnRequest txn, ToLongFunction<PutRequest> cost) {
    return Math.max(ofPuts(txn.getSuccessList(), cost), ofPuts(txn.getFailureList(), cost));
  }

  private static long ofPuts(List<RequestOp> branch, ToLongFunction<PutRequest> cost) {
    long sum = 0;
    for (RequestOp op : branch) {
      if (op.hasRequestPut()) {
        sum += cost.applyAsLong(op.getRequestPut());
      } else if (op.hasRequestTxn()) {
        sum += ofPuts(op.getRequestTxn(), cost);
      }
    }
    return sum;
  }
}
