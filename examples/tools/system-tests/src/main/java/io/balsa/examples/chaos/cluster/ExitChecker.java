package io.balsa.examples.chaos.cluster;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.LogTail;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the exits of members that no fault explains. A cause excuses only the processes that ran while it was present, and only
 * with its own exit code. So nothing excuses a crash of the JVM or a lack of memory. Thread-safe.
 */
public final class ExitChecker {
  /** The exit codes after an orderly stop, SIGKILL (or a failpoint that crashes) and SIGTERM. They need no cause. */
  private static final Set<Integer> STOPPED = Set.of(0, 137, 143);

  private static final int FAILED = 1;
  private static final int REMOVED = 4;

  /** A reason for a member to exit by itself. */
  public enum Cause {
    FAILPOINT(FAILED),
    DISK_ERROR(FAILED),
    FULL_DISK(FAILED),
    DAMAGED_FILES(FAILED),
    REMOVAL(REMOVED);

    private final int exitCode;

    Cause(int exitCode) {
      this.exitCode = exitCode;
    }
  }

  /** The causes that have begun and not ended. They also affect each member's future processes. */
  private final Map<ClusterMember, Set<Cause>> lasting = new HashMap<>();

  /** The causes that have affected each member's latest process. */
  private final Map<ClusterMember, Set<Cause>> suffered = new HashMap<>();

  /** The members whose latest process has exited and has been checked. */
  private final Set<ClusterMember> checked = new HashSet<>();

  private final List<ClusterMember> members;
  private final List<String> unexpected = new ArrayList<>();

  ExitChecker(List<ClusterMember> members) {
    this.members = members;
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

  /** Checks the exit of the member's previous process, and starts the record of the next one. */
  synchronized void beforeLaunch(ClusterMember member, boolean hasFailingFailpoint) {
    check(member);
    checked.remove(member);
    Set<Cause> causes = new HashSet<>(causes(lasting, member));
    if (hasFailingFailpoint) {
      causes.add(Cause.FAILPOINT);
    }
    suffered.put(member, causes);
  }

  /** Returns whether the member's latest process has a cause to exit with an error. A removal is no error. */
  public synchronized boolean mayFail(ClusterMember member) {
    return isExcused(member, FAILED);
  }

  /** Returns a message for each exit so far that had no cause. */
  public synchronized List<String> unexpectedExits() {
    members.forEach(this::check);
    return List.copyOf(unexpected);
  }

  /** Checks the exit of the member's latest process, unless it is still running or has been checked. */
  private void check(ClusterMember member) {
    Optional<Integer> code = member.exitCode();
    if (code.isEmpty() || STOPPED.contains(code.get()) || !checked.add(member)) {
      return;
    }
    Optional<String> outOfMemory =
        LogTail.of(member.logFile()).stream()
            .filter(line -> line.contains("OutOfMemoryError"))
            .findFirst();
    if (!isExcused(member, code.get()) || outOfMemory.isPresent()) {
      String reason = outOfMemory.orElse(LogTail.latestMessage(member.logFile()));
      unexpected.add(member.name() + " exited with code " + code.get() + ": " + reason);
    }
  }

  private boolean isExcused(ClusterMember member, int exitCode) {
    return causes(suffered, member).stream().anyMatch(cause -> cause.exitCode == exitCode);
  }

  private static Set<Cause> causes(Map<ClusterMember, Set<Cause>> byMember, ClusterMember member) {
    return byMember.computeIfAbsent(member, key -> EnumSet.noneOf(Cause.class));
  }
}
