package io.balsa.examples.chaos.cluster;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.LogTail;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the exits of members that no fault explains. A cause excuses only the processes that ran while it was present, and only
 * with its own exit codes. So nothing excuses a crash of the JVM or a lack of memory. Thread-safe.
 */
public final class ExitChecker {
  private static final int STOPPED = 0;
  private static final int FAILED = 1;
  private static final int REMOVED = 4;
  private static final int KILLED = 137;

  /** The exit code after SIGTERM, unless a shutdown hook replaces it. */
  private static final int TERMINATED = 143;

  /** Matches the messages about a full heap and about a failed native allocation of the JVM. */
  private static final Pattern OUT_OF_MEMORY =
      Pattern.compile("OutOfMemoryError|insufficient memory");

  /** Matches the messages of a node and of a store that begin to stop after an error. */
  private static final Pattern FATAL_ERROR =
      Pattern.compile("after a fatal error|after an unrecoverable error|stops for a repair");

  private static final Pattern CRASH_AT_FAILPOINT = Pattern.compile("failpoint \\w+: crash");

  /** A reason for a member to exit. */
  public enum Cause {
    SIGKILL(Set.of(KILLED)),
    SIGTERM(Set.of(STOPPED, TERMINATED)),
    FAILPOINT(Set.of(FAILED)),
    DISK_ERROR(Set.of(FAILED)),
    FULL_DISK(Set.of(FAILED)),
    DAMAGED_FILES(Set.of(FAILED)),
    REMOVAL(Set.of(REMOVED));

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    private final Set<Integer> exitCodes;

    Cause(Set<Integer> exitCodes) {
      this.exitCodes = exitCodes;
    }
  }

  /** The causes that have begun and not ended. They also affect each member's future processes. */
  private final Map<ClusterMember, Set<Cause>> lasting = new HashMap<>();

  /** The causes that have affected each member's latest process. */
  private final Map<ClusterMember, Set<Cause>> suffered = new HashMap<>();

  /** The log of each member's latest process, until its exit has been checked. */
  private final Map<ClusterMember, ProcessLog> unchecked = new HashMap<>();

  private final Findings findings = new Findings("exits");

  ExitChecker() {}

  /** Records a cause that affects only the member's current process. */
  public synchronized void affect(ClusterMember member, Cause cause) {
    check(member); // The cause must not excuse an earlier exit.
    causes(suffered, member).add(cause);
  }

  /** Records a cause that affects the member's current process, and each one that starts before the cause has ended. */
  public synchronized void begin(ClusterMember member, Cause cause) {
    affect(member, cause);
    causes(lasting, member).add(cause);
  }

  /** Ends a cause. It still excuses the current process, which may notice it only later. */
  public synchronized void end(ClusterMember member, Cause cause) {
    causes(lasting, member).remove(cause);
  }

  /** Ends all causes, because the member has been replaced. */
  synchronized void endAll(ClusterMember member) {
    lasting.remove(member);
  }

  /** Checks the exit of the member's previous process, runs the launcher, and starts the record of the new process. */
  synchronized void launch(ClusterMember member, boolean hasFailingFailpoint, Runnable launcher) {
    check(member);
    ProcessLog log = ProcessLog.atEndOf(member.logFile());
    launcher.run();
    unchecked.put(member, log);
    suffered.remove(member);
    causes(suffered, member).addAll(causes(lasting, member));
    if (hasFailingFailpoint) {
      causes(suffered, member).add(Cause.FAILPOINT);
    }
  }

  /** Returns whether the member's latest process has a cause to exit with an error. A removal is no error. */
  public synchronized boolean mayFail(ClusterMember member) {
    return isExcused(member, FAILED);
  }

  /** Returns the result for all exits so far. Each exit without a cause is a violation. */
  public synchronized Verdict verdict() {
    List.copyOf(unchecked.keySet()).forEach(this::check);
    return Verdict.of(findings);
  }

  /** Checks the exit of the member's latest process, unless it is still running or has been checked. */
  private void check(ClusterMember member) {
    Optional<Integer> code = member.exitCode();
    ProcessLog log = code.isPresent() ? unchecked.remove(member) : null;
    if (log == null) {
      return;
    }
    findings.checked();
    objection(member, code.get(), log)
        .ifPresent(reason ->
            findings.violated(member.name() + " exited with code " + code.get() + ": " + reason));
  }

  /** Returns the line of the log that shows why the exit is a violation, or empty if it isn't one. */
  private Optional<String> objection(ClusterMember member, int code, ProcessLog log) {
    boolean hasCause =
        isExcused(member, code) || (code == KILLED && log.find(CRASH_AT_FAILPOINT).isPresent());
    // A signal can end a member that is already failing, so the exit code alone proves nothing.
    return log.find(OUT_OF_MEMORY)
        .or(() -> mayFail(member) ? Optional.empty() : log.find(FATAL_ERROR))
        .or(() -> hasCause ? Optional.empty() : Optional.of(LogTail.latestMessage(log.file())));
  }

  private boolean isExcused(ClusterMember member, int exitCode) {
    return causes(suffered, member).stream().anyMatch(cause -> cause.exitCodes.contains(exitCode));
  }

  private static Set<Cause> causes(Map<ClusterMember, Set<Cause>> byMember, ClusterMember member) {
    return byMember.computeIfAbsent(member, key -> EnumSet.noneOf(Cause.class));
  }
}
