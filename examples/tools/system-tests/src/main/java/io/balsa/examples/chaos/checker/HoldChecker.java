package io.balsa.examples.chaos.checker;

import io.balsa.raft.server.LockHold;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks one lock or semaphore of the library: it never has more holders than permits, and a lock's fencing tokens increase.
 * Thread-safe.
 */
public final class HoldChecker {
  private final int permits;
  private final Findings findings;
  private final List<LockHold> valid = new ArrayList<>();
  private long lastToken;

  public HoldChecker(int permits, Findings findings) {
    this.permits = permits;
    this.findings = findings;
  }

  /**
   * Checks a new {@link LockHold} against the lock's other valid holds and the last fencing token. An invalid hold never becomes
   * valid again, so the holds that are still valid were all valid when the new one was added.
   */
  public synchronized void onAcquired(String name, LockHold hold) {
    findings.checked();
    valid.add(hold);
    valid.removeIf(each -> !each.isValid());
    if (valid.size() > permits) {
      findings.violated(
          name + " has the valid tokens " + valid.stream().map(LockHold::token).toList());
    } else if (permits == 1 && valid.contains(hold) && hold.token() <= lastToken) {
      findings.violated(name + " has the token " + hold.token() + " after " + lastToken);
    }
    lastToken = Math.max(lastToken, hold.token());
  }
}
