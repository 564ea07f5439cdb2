package io.balsa.examples.chaos.probe;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The highest revision that each member has returned. No later request to this member may be answered from a lower one, also after
 * a restart or a replacement. Thread-safe.
 */
public final class Revisions {
  private final Map<ClusterMember, Long> highest = new ConcurrentHashMap<>();
  private final Findings findings;

  public Revisions(Findings findings) {
    this.findings = findings;
  }

  /** Returns the revision that the member is known to have reached. */
  long of(ClusterMember member) {
    return highest.getOrDefault(member, 0L);
  }

  /**
   * Records that the member is outside the cluster. If it joins, its responses must have at least the highest revision that any
   * member has returned so far.
   */
  void requireCatchUp(ClusterMember member) {
    highest.values().forEach(revision -> highest.merge(member, revision, Math::max));
  }

  /** @param known the result of {@link #of} before the request was sent */
  void check(ClusterMember member, String call, long known, long revision) {
    findings.checked();
    highest.merge(member, revision, Math::max);
    if (revision < known) {
      findings.violated(
          "%s answered %s from revision %d after it had to have revision %d"
              .formatted(member.name(), call, revision, known));
    }
  }
}
