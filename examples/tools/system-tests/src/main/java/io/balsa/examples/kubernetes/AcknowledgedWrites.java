package io.balsa.examples.kubernetes;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The keys that clients have created, each with the revision that its client received. Immutable. */
record AcknowledgedWrites(Map<String, Long> revisions) {
  AcknowledgedWrites {
    revisions = Map.copyOf(revisions);
  }

  /** Checks that each member has all writes, and returns the members' common HashKV at the last one. */
  int verify(Cluster store) {
    long last = Collections.max(revisions.values());
    Set<Integer> hashes = new HashSet<>();
    for (ClusterMember member : store.members()) {
      member.awaitRevision(last);
      Map<String, Long> missing = new TreeMap<>(revisions);
      RangeRequest keys =
          KeySpan.ofPrefix("/registry/").range().setKeysOnly(true).setLimit(5_000).build();
      member
          .client()
          .scan(keys)
          .forEachRemaining(kv -> missing.remove(kv.getKey().toStringUtf8(), kv.getModRevision()));
      if (!missing.isEmpty()) {
        throw new HarnessException(member + " lacks acknowledged writes: " + missing);
      }
      hashes.add(
          member
              .client()
              .maintenance()
              .hashKV(HashKVRequest.newBuilder().setRevision(last).build())
              .getHash());
    }
    if (hashes.size() > 1) {
      throw new HarnessException("the members' HashKV differs at revision " + last);
    }
    return hashes.iterator().next();
  }

  @Override
  public String toString() {
    return revisions.size() + " writes through revision " + Collections.max(revisions.values());
  }
}
