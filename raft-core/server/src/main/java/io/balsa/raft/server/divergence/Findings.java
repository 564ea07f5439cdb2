package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison.Entries;
import io.balsa.raft.model.NodeId;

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

  String lostHistory(NodeId winner, Entries entries) {
    return ("%s no longer computes on any replica what it has computed in the log entries %d to %d, so acknowledged commands may have other effects now."
            + " The group continues with the state of %s. %s. Check the data. To accept it, call RaftAdmin.repairGroup(\"%s\")")
        .formatted(
            machineClass, entries.fromIndex(), entries.throughIndex(), winner, CAUSES, group);
  }
}
