package io.balsa.kv.differential;

import com.google.protobuf.Message;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Knows from when each lease may have expired. The servers receive a grant one after the other, so from then on only one of them
 * may still have the lease. A busy machine can need that long for the next request. Not thread-safe.
 */
final class LeaseDeadlines {
  private record Grant(long sentNanos, long ttlSeconds) {}

  /** The granted leases by the id that the operations use, which may be a {@linkplain Symbols placeholder}. */
  private final Map<Long, Grant> grants = new HashMap<>();

  /** @param sentNanos a time before the first server received the request */
  void record(Message request, CallResult result, long sentNanos) {
    if (result.isOk() && request instanceof LeaseGrantRequest grant) {
      grants.put(
          grant.getID(), new Grant(sentNanos, ((LeaseGrantResponse) result.body()).getTTL()));
    }
  }

  /** Returns whether the result says that the request's lease is gone, and the lease's TTL has passed. */
  boolean isExpiry(Message request, CallResult result) {
    if (request instanceof LeaseTimeToLiveRequest query) {
      return ((LeaseTimeToLiveResponse) result.body()).getTTL() < 0 && isDue(query.getID());
    }
    return request instanceof LeaseRevokeRequest revoke
        && result.code() == Status.Code.NOT_FOUND
        && isDue(revoke.getID());
  }

  private boolean isDue(long lease) {
    Grant grant = grants.get(lease);
    return grant != null
        && System.nanoTime() - grant.sentNanos() >= TimeUnit.SECONDS.toNanos(grant.ttlSeconds());
  }
}
