package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.StateFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl snapshot status} verifies every byte of a snapshot and describes its contents. */
@Command(
    name = "status",
    description = "Verifies every byte of a snapshot and describes its contents.",
    footer = {
      "",
      """
      In balsactl, HASH equals the result of 'endpoint hashkv' for the same revision. TOTAL KEYS counts \
      the current keys without their history. The command temporarily unpacks the database, which \
      requires as much disk space as the snapshot.\
      """
    })
final class SnapshotStatusCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "Snapshot to verify.")
  private Path file = Path.of("");

  @Mixin private WorkDirectory workDirectory = new WorkDirectory();
  @Mixin private FormatOption output = new FormatOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    try (EtcdSnapshot saved = EtcdSnapshot.open(file)) {
      StateFiles.Summary summary =
          workDirectory.read(
              file, saved, state -> StateFiles.summary(state, JvmHeap.stateOfTool()));
      if (Program.of(command).isEtcdTool()) {
        printLikeEtcdutl(saved, summary);
      } else {
        print(saved, summary);
      }
    }
    return 0;
  }

  private void printLikeEtcdutl(EtcdSnapshot saved, StateFiles.Summary summary) throws IOException {
    EtcdSnapshot.Status status = saved.status();
    List<String> row =
        List.of(
            Integer.toHexString(status.hash()),
            Long.toString(summary.revision()),
            Long.toString(summary.keys()),
            Output.bytes(status.bytes()),
            status.version());
    output
        .printer()
        .print(
            new TextTable(
                List.of("hash", "revision", "total keys", "total size", "version"), List.of(row)),
            text -> {
              text.value("Hash", Integer.toUnsignedLong(status.hash()));
              text.value("Revision", summary.revision());
              text.value("Keys", summary.keys());
              text.value("Size", status.bytes());
              text.value("Version", status.version());
            },
            json(summary, status.hash(), status.bytes(), status.version()));
  }

  private static Map<String, Object> json(
      StateFiles.Summary summary, int hash, long bytes, String version) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("hash", Integer.toUnsignedLong(hash));
    json.put("revision", summary.revision());
    json.put("totalKey", summary.keys());
    json.put("totalSize", bytes);
    json.put("version", version);
    return json;
  }

  private void print(EtcdSnapshot saved, StateFiles.Summary summary) throws IOException {
    PrintWriter out = command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = json(summary, summary.hash(), saved.bytes(), saved.version());
      fields.put("compactRevision", summary.compacted());
      fields.put("totalRows", summary.rows());

      fields.put("sha256", saved.hash());
      out.println(Output.json(fields));
      return;
    }
    Output.columns(
        out,
        List.of(
            List.of("HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION"),
            List.of(
                Integer.toHexString(summary.hash()),
                Long.toString(summary.revision()),
                Long.toString(summary.keys()),
                Output.bytes(saved.bytes()),
                saved.version())));
  }
}
