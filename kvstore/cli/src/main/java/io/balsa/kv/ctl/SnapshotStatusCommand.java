package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.maintenance.SnapshotFiles;
import io.balsa.kv.maintenance.snapshot.SavedState;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.StateFiles;
import io.balsa.kv.state.store.FileTree;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl snapshot status}. */
@Command(
    name = "status",
    description = "Verifies every byte of a snapshot and describes its contents.",
    footer = {
      "",
      """
      HASH equals the result of 'etcdctl endpoint hashkv' for the same revision. TOTAL KEYS counts \
      the current keys without their history. The command temporarily unpacks the database, which \
      requires as much disk space as the snapshot."""
    })
final class SnapshotStatusCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "Snapshot to verify.")
  private Path file = Path.of("");

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "Directory for the unpacked database (default: the directory of FILE).")
  private Optional<Path> workDir = Optional.empty();

  @Mixin private Output output = new Output();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    try (SavedState saved = SnapshotFiles.open(file)) {
      print(saved, summary(saved));
    }
    return BalsaCtl.SUCCESS;
  }

  private StateFiles.Summary summary(SavedState saved) throws IOException {
    Path parent = workDir.orElse(file.toAbsolutePath().getParent());
    Path unpacked = Files.createTempDirectory(parent, file.getFileName() + ".unpacked-");
    try (ThreadRuntime runtime = new ThreadRuntime()) {
      return saved.createState(
          runtime,
          unpacked,
          JvmHeap.stateOfTool(),
          new ByteProgress(command.commandLine().getErr(), "verified"),
          () -> StateFiles.summary(unpacked, JvmHeap.stateOfTool()));
    } finally {
      FileTree.delete(unpacked);
    }
  }

  private void print(SavedState saved, StateFiles.Summary summary) throws IOException {
    PrintWriter out = command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("hash", Integer.toUnsignedLong(summary.hash()));
      fields.put("revision", summary.revision());
      fields.put("totalKey", summary.keys());
      fields.put("totalSize", saved.bytes());
      fields.put("version", saved.version());
      fields.put("compactRevision", summary.compacted());
      fields.put("totalRows", summary.rows());
      saved
          .savedBy()
          .ifPresent(
              origin -> {
                fields.put("clusterId", Long.toHexString(origin.clusterId()));
                fields.put("memberId", Long.toHexString(origin.memberId()));
                fields.put("raftTerm", summary.applied().term());
                fields.put("raftIndex", summary.applied().index());
              });
      fields.put("sha256", saved.hash());
      out.println(Output.json(fields));
      return;
    }
    Output.columns(
        out,
        List.of(
            List.of("HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION", "CLUSTER"),
            List.of(
                Integer.toHexString(summary.hash()),
                Long.toString(summary.revision()),
                Long.toString(summary.keys()),
                Output.bytes(saved.bytes()),
                saved.version(),
                saved
                    .savedBy()
                    .map(origin -> Long.toHexString(origin.clusterId()))
                    .orElse("unknown"))));
  }
}
