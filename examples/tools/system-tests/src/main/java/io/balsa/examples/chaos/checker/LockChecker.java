package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.workload.LockStep;
import io.balsa.examples.chaos.workload.LockWorkload;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks locks with fencing tokens.
 *
 * <ol>
 *
 * <li>Only the holder of the lock can make a guarded write: the writer's lock key exists and is the oldest key of the
 * lock.
 *
 * <li>Fencing tokens, the create revisions of the holders' keys, never decrease between guarded writes.
 *
 * <li>A client that acquired a lock held it at some time: its key existed and was the oldest. </ol>
 */
public final class LockChecker {
  private final Findings findings = new Findings("lock");
  private final Replay replay = new Replay();

  /** The fencing token of the last write, by guarded key. */
  private final Map<String, Long> tokens = new HashMap<>();

  /** All lock keys that were the oldest key of their lock at some revision. */
  private final Set<String> everHeld = new HashSet<>();

  private LockChecker() {}

  public static Verdict check(List<Operation> operations, EventHistory eventHistory) {
    LockChecker checker = new LockChecker();
    eventHistory.revisions().values().forEach(checker::advance);
    for (Operation operation : operations) {
      if (operation.is(Completion.Type.OK)
          && operation.completion().orElseThrow().response()
              instanceof LockStep.Acquired acquired) {
        checker.findings.checked();
        if (!checker.everHeld.contains(acquired.lockKey())) {
          checker.findings.violated(operation + " never held the lock");
        }
      }
    }
    return Verdict.of(checker.findings);
  }

  private void advance(List<KvEvent> events) {
    for (KvEvent event : events) {
      if (event.key().startsWith(LockWorkload.GUARDED_PREFIX) && event.put().isPresent()) {
        checkGuardedWrite(event, event.put().get().value());
      }
    }
    replay.advance(events); // KvChecker reports inconsistent events.
    boolean locksChanged =
        events.stream().anyMatch(event -> event.key().startsWith(LockWorkload.LOCK_PREFIX));
    if (locksChanged) {
      replay.keys().keySet().stream()
          .filter(key -> key.startsWith(LockWorkload.LOCK_PREFIX))
          .map(LockChecker::lockOf)
          .distinct()
          .forEach(lock -> holder(lock).ifPresent(everHeld::add));
    }
  }

  private void checkGuardedWrite(KvEvent event, String value) {
    findings.checked();
    String lockKey = value.substring(value.indexOf('@') + 1);
    Optional<String> holder = holder(lockOf(lockKey));
    if (holder.isEmpty() || !holder.get().equals(lockKey)) {
      findings.violated(event + " wasn't written by the holder, which is " + holder);
      return;
    }
    long token = replay.get(lockKey).map(Version::create).orElse(0L);
    Long last = tokens.put(event.key(), token);
    if (last != null && token < last) {
      findings.violated(
          event + " has fencing token " + token + ", but the previous write had " + last);
    }
  }

  /** Returns the oldest key of the lock, which belongs to the holder. */
  private Optional<String> holder(String lock) {
    return replay.keys().entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(lock + "/"))
        .min(Comparator.comparingLong(entry -> entry.getValue().create()))
        .map(Map.Entry::getKey);
  }

  private static String lockOf(String lockKey) {
    return lockKey.substring(0, lockKey.indexOf('/'));
  }
}
