package io.balsa.examples.crash;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.Contents;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Compares the members' data with the ledger. Stateless. */
final class Check {
  private static final int SHOWN_MAX = 10;

  private Check() {}

  /** The result of a successful check. */
  record Passed(int keys, long revision) {
    @Override
    public String toString() {
      return String.format("%,d keys on all members at revision %,d", keys, revision);
    }
  }

  /** Reads all data from every member. Fails if keys are missing, wrong or unexpected. No write may be in flight. */
  static Passed run(Cluster cluster, WriteLedger ledger) {
    Contents reference = Contents.latest(cluster.awaitLeader());
    List<String> violations = violations(reference, ledger);
    for (ClusterMember member : cluster.members()) {
      Contents own = Contents.own(member, reference.revision());
      if (!own.equals(reference)) {
        violations.add(member.name() + " differs: " + firstDifference(reference, own));
      }
    }
    if (!violations.isEmpty()) {
      List<String> first = violations.subList(0, Math.min(SHOWN_MAX, violations.size()));
      throw new HarnessException(
          violations.size() + " violations; the first are:\n  " + String.join("\n  ", first));
    }
    return new Passed(reference.kvs().size(), reference.revision());
  }

  static List<String> violations(Contents contents, WriteLedger ledger) {
    List<String> violations = new ArrayList<>();
    Set<String> keys = new HashSet<>();
    for (KeyValue kv : contents.kvs()) {
      String key = kv.getKey().toStringUtf8();
      keys.add(key);
      ledger
          .write(key)
          .ifPresentOrElse(
              write -> compare(kv, write, violations),
              () -> violations.add(key + " exists but was never written"));
    }
    ledger
        .writes()
        .forEach(
            (key, write) -> {
              if (write.isAcknowledged() && !keys.contains(key)) {
                violations.add(
                    key + " is lost; it was acknowledged at revision " + write.revision());
              }
            });
    return violations;
  }

  private static void compare(KeyValue kv, WriteLedger.Write write, List<String> violations) {
    String key = kv.getKey().toStringUtf8();
    if (!kv.getValue().equals(ByteString.copyFromUtf8(write.value()))) {
      violations.add(key + " is " + kv.getValue().toStringUtf8() + ", expected " + write.value());
    }
    if (write.isAcknowledged() && kv.getModRevision() != write.revision()) {
      violations.add(
          key
              + " was acknowledged at revision "
              + write.revision()
              + " but has revision "
              + kv.getModRevision());
    }
    if (kv.getVersion() != 1) {
      violations.add(key + " was applied " + kv.getVersion() + " times");
    }
  }

  private static String firstDifference(Contents reference, Contents own) {
    int common = Math.min(reference.kvs().size(), own.kvs().size());
    for (int i = 0; i < common; i++) {
      if (!reference.kvs().get(i).equals(own.kvs().get(i))) {
        return reference.kvs().get(i) + " on the leader, " + own.kvs().get(i) + " on this member";
      }
    }
    return reference.kvs().size() + " keys on the leader, " + own.kvs().size() + " on this member";
  }
}
