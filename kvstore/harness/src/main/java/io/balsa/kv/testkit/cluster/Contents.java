package io.balsa.kv.testkit.cluster;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import java.util.ArrayList;
import java.util.List;

/** All key-value pairs of a member at one revision, ordered by key. Immutable. */
public record Contents(long revision, List<KeyValue> kvs) {
  private static final int PAGE_KEYS = 5_000;

  public Contents {
    kvs = List.copyOf(kvs);
  }

  /** Reads the cluster's latest data through the member (linearizable). */
  public static Contents latest(ClusterMember member) {
    return read(member, KeySpan.ALL.range());
  }

  /** Waits until the member has applied the revision, and reads the member's own data at that revision. */
  public static Contents own(ClusterMember member, long revision) {
    member.awaitRevision(revision);
    return read(member, KeySpan.ALL.range().setSerializable(true).setRevision(revision));
  }

  private static Contents read(ClusterMember member, RangeRequest.Builder request) {
    var scan = member.client().scan(request.setLimit(PAGE_KEYS).build());
    List<KeyValue> kvs = new ArrayList<>();
    scan.forEachRemaining(kvs::add);
    return new Contents(scan.revision(), kvs);
  }
}
