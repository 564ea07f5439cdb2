package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.StateFiles;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RestoredState;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl log repair}. */
@Command(
    name = "repair",
    description =
        "Explains the options for a damaged log, and truncates it at the damage on request.",
    footer = {
      "",
      """
      An incomplete write at the end of the log needs no repair, because the next start removes it. \
      After other damage, the rest of the log is unreadable.""",
      "",
      """
      If a majority of the other members is running, replace this member: remove it (etcdctl member \
      remove), move its data directory away and add it again. It then copies the data from the others.""",
      "",
      """
      If the majority is lost permanently, --lose-what-follows truncates the log at the damage. \
      The cluster may then lose acknowledged writes, and the member may forget a vote. The damaged \
      log is kept as log.damaged-N."""
    })
final class LogRepairCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "Data directory of a stopped member, or its log.")
  private Path dir = Path.of("");

  @Option(
      names = "--lose-what-follows",
      description = "Truncate the log at the damage, even if acknowledged entries are lost.")
  private boolean loseWhatFollows;

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    PrintWriter out = command.commandLine().getOut();
    try (OfflineMemberLog log = OfflineMemberLog.at(dir)) {
      try (FileLogAudit audit = log.audit()) {
        audit.findings().forEach(finding -> out.println(LogVerifyCommand.line(finding)));
        if (!audit.isDamaged()) {
          out.println("Nothing to repair: the log in " + log.directory() + " is undamaged");
          return BalsaCtl.SUCCESS;
        }
        rebuild(log, audit, out);
      }
      try (FileLogAudit repaired = log.audit()) {
        if (repaired.isDamaged()) {
          throw new CtlException(
              "the repaired log in " + log.directory() + " is damaged, too: check the disk");
        }
      }
    }
    return BalsaCtl.SUCCESS;
  }

  private void rebuild(OfflineMemberLog log, FileLogAudit audit, PrintWriter out)
      throws IOException {
    if (audit.groups().isEmpty()) {
      throw new CtlException(
          "no part of the log in "
              + log.directory()
              + " is readable: remove this member and add it again, or restore the cluster from a"
              + " snapshot");
    }
    EntryId applied =
        log.state().isPresent()
            ? StateFiles.applied(log.state().get(), JvmHeap.stateOfTool())
            : EntryId.ZERO;
    for (RestoredState readable : audit.groups().values()) {
      if (applied.index() > readable.lastIndex()) {
        throw new CtlException(
            "the log is readable only up to entry "
                + readable.lastIndex()
                + ", but the state already contains entry "
                + applied.index()
                + ". Remove this member and add it again, or restore the cluster from a snapshot");
      }
    }
    if (!loseWhatFollows) {
      throw new CtlException(
          "the repair would lose entries. Nothing was written: remove this member and add it again,"
              + " or see --lose-what-follows in 'balsactl log repair --help'");
    }
    Path retained = LogRebuild.replace(log.directory(), audit);
    audit
        .groups()
        .forEach(
            (group, kept) ->
                out.println(
                    group + ": the log ends at " + kept.lastIndex() + "; later entries are lost"));
    out.println("The damaged log is kept in " + retained);
  }
}
