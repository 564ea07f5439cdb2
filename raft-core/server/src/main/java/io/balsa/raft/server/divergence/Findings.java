package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison.Entries;

/** The texts that tell operators about a divergence. */
record Findings(String group, String machineClass) {
  private static final String CAUSES =
      "A release has changed a command, or the code uses a clock, random numbers or the order of a hash table";

  Finding diverged(Finding.Kind kind, Entries entries) {
    return new Finding(
        kind,
        ("%s%s has computed %s than its group in the log entries %d to %d, so this replica serves no clients. %s."
                + " Go back to the former release or correct the code. If the replica still differs, call RaftAdmin.repairGroup(\"%s\")")
            .formatted(
                kind.isAtStart() ? "at its start, " : "",
                machineClass,
                kind.isInResults() ? "other results or events" : "another state",
                entries.fromIndex(),
                entries.throughIndex(),
                CAUSES,
                group));
  }

  String lostHistory() {
    return ("%s no longer computes on any replica what the group has acknowledged, so the group serves nothing. %s."
            + " Start all hosts with the former release. To accept the new state instead, call RaftAdmin.repairGroup(\"%s\")")
        .formatted(machineClass, CAUSES, group);
  }

  String contradictedArchive(Entries entries) {
    return ("%s doesn't compute what %s has acknowledged in the archived entries %d to %d. %s."
            + " Restore with the release that has answered them, or choose another moment."
            + " To accept the difference, restore while all hosts have compareReplicas(false)")
        .formatted(machineClass, group, entries.fromIndex(), entries.throughIndex(), CAUSES);
  }
}
