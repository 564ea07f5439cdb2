package io.balsa.kv.health;

import io.balsa.kv.proto.admin.ProcessObservation;
import java.time.Duration;

/** Judges each member's CPU time, heap, file descriptors, last exit and last repair, and whether it has stopped serving for good. */
record ProcessRules(Views views, Findings findings) {
  private static final double THROTTLED_MAX = 0.25;
  private static final double HEAP_MAX = 0.85;

  /**
   * The fraction of the file descriptors in use above which there is a finding. A member refuses connections before its clients
   * hold two thirds.
   */
  private static final double DESCRIPTORS_MAX = 0.5;

  /** How long after a restart the report mentions the crash: long enough for the alert on warnings to fire. */
  private static final Duration CRASH_SHOWN = Duration.ofMinutes(5);

  private static final Duration REPAIR_SHOWN = Duration.ofHours(1);

  void check() {
    for (View member : views.members()) {
      if (member.details().getIsDisplaced()) {
        findings.add(Cause.EMPTY_CLUSTER, member, member.details().getProblem()).critical();
      }
      if (member.answers()) {
        checkResources(member, member.observed().getProcess());
        checkHistory(member, member.observed().getProcess());
      } else {
        // Use the figures that the member has sent to its peers. A member that is starved of
        // resources answers too late, but its own probes still arrive.
        views.linksWhere(link -> link.to().id() == member.id() && link.seen().hasProcess()).stream()
            .findFirst()
            .ifPresent(link -> checkResources(member, link.seen().getProcess()));
      }
    }
  }

  private void checkResources(View member, ProcessObservation process) {
    if (process.getCpuThrottled() > THROTTLED_MAX) {
      String limit =
          process.hasCpuLimit() ? " of " + Math.round(1000 * process.getCpuLimit()) + "m" : "";
      findings.add(
          Cause.CPU_THROTTLED,
          member,
          "its limit%s has suspended it for %s of the last ten seconds"
              .formatted(limit, Words.percent(process.getCpuThrottled())));
    }
    if (process.getHeapMaxBytes() > 0
        && process.getHeapLiveBytes() > HEAP_MAX * process.getHeapMaxBytes()) {
      findings.add(
          Cause.HEAP_ALMOST_FULL,
          member,
          "%s of %s are in use after a garbage collection"
              .formatted(
                  Words.size(process.getHeapLiveBytes()), Words.size(process.getHeapMaxBytes())));
    }
    if (process.getOpenFilesMax() > 0
        && process.getOpenFiles() > DESCRIPTORS_MAX * process.getOpenFilesMax()) {
      findings.add(
          Cause.FEW_FILE_DESCRIPTORS,
          member,
          "%s of %s are open".formatted(process.getOpenFiles(), process.getOpenFilesMax()));
    }
  }

  private void checkHistory(View member, ProcessObservation process) {
    if (process.getKeepsFormerData()) {
      findings.add(
          Cause.DATA_KEPT,
          member,
          "its folders *.kept-N exist, and it has logged their paths at its start");
    }
    long repairAge = member.observed().getUnixMs() - process.getRepairedUnixMs();
    if (process.getRepairedUnixMs() > 0 && repairAge < REPAIR_SHOWN.toMillis()) {
      findings.add(
          Cause.MEMBER_REPAIRED,
          member,
          "its repair began " + Words.time(Math.max(0, repairAge)) + " ago");
    }
    if (process.getFollowsCrash() && member.uptimeMillis() < CRASH_SHOWN.toMillis()) {
      findings.add(
          Cause.MEMBER_RESTARTED,
          member,
          "it started %s ago, and its former process ended without a shutdown"
              .formatted(Words.time(member.uptimeMillis())));
    }
  }
}
