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

  /** The log of each member's latest process, until the process has been checked. */
  private final Map<ClusterMember, ProcessLog> unchecked = new HashMap<>();

  private final Findings findings = new Findings("exits");

  /** Expects the members' first processes, which the cluster starts without {@link #launch}. */
  ExitChecker(List<ClusterMember> members) {
    members.forEach(member -> unchecked.put(member, ProcessLog.atEndOf(member.logFile())));
  }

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

  /**
   * Returns the result, in which each exit and each fatal error without a cause is a violation. Call it last, because it also
   * checks the running processes, and no process is checked twice.
   */
  public synchronized Verdict verdict() {
    Map.copyOf(unchecked)
        .forEach((member, log) -> {
          if (member.isRunning()) {
            unchecked.remove(member);
            record(member.name() + " is still running", errorIn(log, member));
          } else {
            check(member);
          }
        });
    return Verdict.of(findings);
  }

  /** Checks the exit of the member's latest process, unless it is still running or has been checked. */
  private void check(ClusterMember member) {
    Optional<Integer> code = member.exitCode();
    ProcessLog log = code.isPresent() ? unchecked.remove(member) : null;
    if (log == null) {
      return;
    }
    // A signal can end a member that is already failing, so the exit code alone proves nothing.
    Optional<String> violation = errorIn(log, member);
    boolean hasCause =
        isExcused(member, code.get())
            || (code.get() == KILLED && log.find(CRASH_AT_FAILPOINT).isPresent());
    if (violation.isEmpty() && !hasCause) {
      violation = Optional.of(LogTail.latestMessage(log.file()));
    }
    record(member.name() + " exited with code " + code.get(), violation);
  }

  /** Returns a line of the log that shows a lack of memory, or a fatal error without a cause. */
  private Optional<String> errorIn(ProcessLog log, ClusterMember member) {
    return log.find(OUT_OF_MEMORY)
        .or(() -> mayFail(member) ? Optional.empty() : log.find(FATAL_ERROR));
  }

  private void record(String process, Optional<String> violation) {
    findings.checked();
    violation.ifPresent(line -> findings.violated(process + ": " + line));
  }

  private boolean isExcused(ClusterMember member, int exitCode) {
    return causes(suffered, member).stream().anyMatch(cause -> cause.exitCodes.contains(exitCode));
  }

  private static Set<Cause> causes(Map<ClusterMember, Set<Cause>> byMember, ClusterMember member) {
    return byMember.computeIfAbsent(member, key -> EnumSet.noneOf(Cause.class));
  }
}
