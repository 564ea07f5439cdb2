package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.model.UserText;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RestoredState;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl log dump} lists the entries of a log, one per line. */
@Command(
    name = "dump",
    description = "Lists the entries of a log, one per line. Doesn't change the log.",
    footer = {
      "",
      "With -w json, each entry is a JSON object on its own line. A damaged log is listed up to the damage,"
          + " and the exit code is 1. Values aren't shown, only their sizes."
    })
final class LogDumpCommand implements Callable<Integer> {
  private static final String LINE = "%-10s %-13s %-11s %-9s %s%n";

  @Parameters(paramLabel = "DIR", description = "Data directory of a stopped member, or its log.")
  private Path dir = Path.of("");

  @Option(
      names = "--from",
      paramLabel = "INDEX",
      description = "First entry to list (default: the first one in the log).")
  private long from = 0;

  @Option(
      names = "--to",
      paramLabel = "INDEX",
      description = "Last entry to list (default: the last one in the log).")
  private long to = Long.MAX_VALUE - 1;

  @Option(names = "--limit", paramLabel = "N", description = "Maximum number of entries to list.")
  private long limit = Long.MAX_VALUE;

  @Option(
      names = "--group",
      paramLabel = "N",
      description = "Raft group whose entries to list (${DEFAULT-VALUE}).")
  private long group = 0;

  @Mixin private Output output = new Output();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    try (OfflineMemberLog log = OfflineMemberLog.at(dir);
        FileLogAudit audit = log.audit()) {
      RestoredState state = audit.groups().get(GroupId.of(group));
      if (state != null) {
        dump(audit, state);
      } else if (audit.findings().isEmpty()) {
        throw new CtlException("the log in " + log.directory() + " has no group " + group);
      }
      audit
          .findings()
          .forEach(found -> command.commandLine().getErr().println(found.description()));
      return audit.isDamaged() ? BalsaCtl.FAILED : BalsaCtl.SUCCESS;
    }
  }

  private void dump(FileLogAudit audit, RestoredState log) {
    PrintWriter out = command.commandLine().getOut();
    if (!output.isJson()) {
      out.printf(Locale.ROOT, LINE, "INDEX", "TERM", "TYPE", "BYTES", "DETAILS");
    }
    long first = Math.max(from, log.base().index() + 1);
    long count = Math.min(limit, Math.min(to, log.lastIndex()) - first + 1);
    audit.readChunks(
        GroupId.of(group),
        first,
        first + count,
        chunk -> chunk.forEach(entry -> print(out, entry)));
    out.flush();
  }

  private void print(PrintWriter out, Entry entry) {
    EntryText text = EntryText.of(entry);
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("index", entry.index());
      fields.put("term", entry.term());
      fields.put("type", text.type());
      fields.put("bytes", entry.payload().size());
      fields.put("what", text.details());
      out.println(Output.json(fields));
    } else {
      out.printf(
          Locale.ROOT,
          LINE,
          entry.index(),
          entry.term(),
          text.type(),
          entry.payload().size(),
          UserText.line(text.details()));
    }
  }
}
