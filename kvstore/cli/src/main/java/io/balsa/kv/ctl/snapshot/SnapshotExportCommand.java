package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.server.MemberExporter;
import io.balsa.kv.server.config.JvmHeap;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl snapshot export} saves the data of a stopped member to a file, also after a crash. */
@Command(
    name = "export",
    description = "Saves the data of a stopped member to a file, also after a crash.",
    footer = {
      "",
      """
      The file has etcd's format. It contains the member's state and all entries of its log, like a \
      cluster after --force-new-cluster. Writes that the member hasn't received are missing.\
      """,
      "",
      """
      The data directory isn't changed, and may be read-only. The command works on a copy of it, \
      which needs as much space in --work-dir.\
      """
    })
final class SnapshotExportCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "File to create; must not exist.")
  private Path file = Path.of("");

  @Option(
      names = "--data-dir",
      required = true,
      paramLabel = "DIR",
      description = "Data directory of the member.")
  private Path dataDir = Path.of("");

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "The member's --wal-dir (default: that of its last start).")
  private Optional<Path> walDir = Optional.empty();

  @Mixin private WorkDirectory workDirectory = new WorkDirectory();
  @Mixin private FormatOption output = new FormatOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    if (Files.exists(file)) {
      throw new CtlException(
          file
              + " exists, and may be the export of a member with later changes: choose another name");
    }
    MemberExporter exporter = new MemberExporter(workDirectory.create(file), JvmHeap.stateOfTool());
    print(exporter.export(dataDir, walDir, file));
    return 0;
  }

  private void print(MemberExporter.Result exported) {
    PrintWriter out = command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("file", file.toString());
      fields.put("bytes", exported.bytes());
      fields.put("revision", exported.revision());
      fields.put("term", exported.last().term());
      fields.put("index", exported.last().index());
      fields.put("unconfirmedEntries", exported.unconfirmedEntries());
      out.println(Output.json(fields));
      return;
    }
    out.println(
        "Exported revision %d (term %d, index %d) to %s (%s)"
            .formatted(
                exported.revision(),
                exported.last().term(),
                exported.last().index(),
                file,
                Output.bytes(exported.bytes())));
    out.println(
        "Included log entries that the member didn't know to be committed: "
            + exported.unconfirmedEntries());
  }
}
