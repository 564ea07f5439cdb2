package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Normalizes response fields that may differ between two runs of the same server: remaining TTLs and the order of unsorted lists.
 */
final class ResultNormalizer {
  private static final long TTL_TOLERANCE_SECONDS = 10;

  private ResultNormalizer() {}

  /** Returns the response with sorted leases and keys, and with the other response's remaining TTL if both are close. */
  static CallResult normalize(CallResult response, CallResult other) {
    return response.withBody(normalize(response.body(), other.body()));
  }

  private static Message normalize(Message body, Message other) {
    if (body instanceof LeaseTimeToLiveResponse ttl
        && other instanceof LeaseTimeToLiveResponse otherTtl) {
      Stream<ByteString> keys =
          ttl.getKeysList().stream().sorted(ByteString.unsignedLexicographicalComparator());
      boolean isClose =
          ttl.getTTL() >= 0
              && otherTtl.getTTL() >= 0
              && Math.abs(ttl.getTTL() - otherTtl.getTTL()) <= TTL_TOLERANCE_SECONDS;
      return ttl.toBuilder()
          .clearKeys()
          .addAllKeys(keys.toList())
          .setTTL(isClose ? otherTtl.getTTL() : ttl.getTTL())
          .build();
    }
    if (body instanceof LeaseLeasesResponse leases) {
      return leases.toBuilder()
          .clearLeases()
          .addAllLeases(
              leases.getLeasesList().stream()
                  .sorted(Comparator.comparingLong(LeaseStatus::getID))
                  .toList())
          .build();
    }
    return body;
  }
}
