package io.balsa.examples.chaos.probe;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.client.Token;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A client that loses its permission to read from time to time (a lockout), and the check of what it receives. A lagging member
 * may not know of a lockout yet, so it may return data from before the lockout. A member that is known to be past the lockout
 * must return nothing. Thread-safe.
 */
public final class Intruder {
  private final String name;
  private final Findings findings;
  private final Token token = new Token();
  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  /**
   * The last revision that this client may see, because all later ones were written after its lockout. Unlimited while it has
   * permission.
   */
  private volatile long lastPermitted = Long.MAX_VALUE;

  public Intruder(String name, Findings findings) {
    this.name = name;
    this.findings = findings;
  }

  public Token token() {
    return token;
  }

  /** Records that the client may see all data again. Must be called before it gets permission to read. */
  public void admit() {
    lastPermitted = Long.MAX_VALUE;
  }

  /** @param revision the result of a linearizable read after the client has lost its permission */
  public void lockOut(long revision) {
    lastPermitted = revision;
  }

  void refused() {
    findings.checked();
  }

  /**
   * @param known the revision that the member had reached before the request was sent
   * @param revision the revision of the data in the response, or 0 if the response doesn't show it
   */
  void answered(ClusterMember member, String call, long known, long revision) {
    long permitted = lastPermitted;
    if (Math.max(known, revision) > permitted && reported.add(call)) {
      findings.violated(
          "%s answered %s of %s at revision %d or later, but access ended at revision %d"
              .formatted(member.name(), call, name, Math.max(known, revision), permitted));
    }
  }
}
