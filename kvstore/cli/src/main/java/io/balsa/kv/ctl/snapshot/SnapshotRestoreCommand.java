package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.StoppedMemberState;
import io.balsa.kv.server.config.Tuning;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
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

/** {@code balsactl snapshot restore} creates the data directory of a member of a new cluster from a snapshot or an old directory. */
@Command(
    name = "restore",
    description =
        "Creates the data directory of a member of a new cluster from a snapshot or an old directory.",
    footer = {
      "",
      """
      The snapshot may be one of Balsa or of etcd 3.4 to 3.7, or the file member/snap/db of a stopped \
      member of etcd.\
      """,
      "",
      """
      FILE may also be the data directory of a stopped member of Balsa, or a copy of one, even if its \
      log is damaged or missing. The command leaves it unchanged, and reports what is lost. It refuses \
      the directory if the cluster's continuous backup has later changes.\
      """,
      "",
      """
      Run it once for each member with the same file, --initial-cluster and token; then start the \
      members with the same flags. The new cluster has a new id. It keeps keys, leases, users and \
      roles, but not the members. Of the alarms, it keeps only CORRUPT.\
      """,
      "",
      """
      By default, balsactl raises the revision of a Balsa snapshot by 1,000,000,000, and marks all earlier \
      revisions as compacted. No revision is therefore used twice, and clients that remember an old \
      one, such as the watch caches of Kubernetes, must read their data again. Use --bump-revision=0 \
      only if no client remembers revisions of the old cluster.\
      """,
      "",
      """
      The revisions of an etcd snapshot are kept, so that clients can move to the new cluster without \
      reading their data again. If etcd accepted writes after the snapshot, use \
      --bump-revision=1000000000.\
      """
    })
final class SnapshotRestoreCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "Snapshot or data directory to restore.")
  private Path file = Path.of("");

  @Option(
      names = "--source-wal-dir",
      paramLabel = "DIR",
      description = "If FILE is a data directory: its --wal-dir (default: that of its last start).")
  private Optional<Path> sourceWalDir = Optional.empty();

  @Mixin private ArchiveComparison archive = new ArchiveComparison();
  @Mixin private RestoreOptions member = new RestoreOptions();

  @Option(
      names = "--skip-hash-check",
      description =
          "Don't verify the hash of the snapshot. If it is damaged, the new cluster may lack keys"
              + " or have wrong values.")
  private boolean skipsHashCheck;

  @Option(
      names = "--initial-memory-map-size",
      hidden = true,
      description = "Tunes bbolt, which Balsa doesn't use.")
  long unusedMapBytes;

  @Mixin private FormatOption output = new FormatOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    if (Program.of(command).isEtcdTool()) {
      member.useRulesOfEtcdutl();
    }
    if (Files.isDirectory(file)) {
      restoreDirectory();
    } else {
      restoreFile();
    }
    return 0;
  }

  private void restoreDirectory() throws IOException {
    if (skipsHashCheck) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--skip-hash-check applies only to a file, but " + file + " is a directory");
    }
    StoppedMemberState source =
        new StoppedMemberState(
            Disk.ofSystem(),
            file,
            sourceWalDir,
            (timeline, last) -> archive.requireNoLoss(timeline, last, Invocation.of(command)));
    MemberRestorer.Result restored =
        new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE)
            .run(source, member.toOptions(false));
    StoppedMemberState.Recovered end = source.recovered();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("savedTerm", end.last().term());
    details.put("savedIndex", end.last().index());
    details.put("unconfirmedEntries", end.unconfirmedEntries());
    details.put("problems", end.problems());
    print(restored, "old directory", details);
    printLoss(end);
  }

  private void printLoss(StoppedMemberState.Recovered end) {
    PrintWriter err = command.commandLine().getErr();
    end.problems().forEach(problem -> err.println("warning: " + problem));
    err.printf(
        "Lost: any writes after revision %d (term %d, index %d%s). %s%n",
        end.revision(),
        end.last().term(),
        end.last().index(),
        end.timeMillis() > 0 ? ", " + Instant.ofEpochMilli(end.timeMillis()) : "",
        end.problems().isEmpty()
            ? "The directory is intact, and has no later ones"
            : "The member may have acknowledged later ones");
  }

  private void restoreFile() throws IOException {
    if (sourceWalDir.isPresent() || archive.hasOptions()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--source-wal-dir and --balsa-backup-* apply only to a data directory, but "
              + file
              + " is none");
    }
    if (skipsHashCheck) {
      command
          .commandLine()
          .getErr()
          .println(
              "warning: not verifying the hash of "
                  + file
                  + ". If the file is damaged, the new cluster may lack keys or have wrong values");
    }
    print(MemberRestorer.restore(file, member.toOptions(skipsHashCheck)), "snapshot", Map.of());
  }

  private void print(MemberRestorer.Result restored, String source, Map<String, Object> details) {
    if (restored.hasAlarm()) {
      command
          .commandLine()
          .getErr()
          .println(
              "warning: the data was saved during a CORRUPT alarm, so the new cluster refuses writes."
                  + " If this is the right data, start the members and run 'balsactl alarm disarm'");
    }
    PrintWriter out =
        Program.of(command).isEtcdTool()
            ? command.commandLine().getErr()
            : command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = RestoreOptions.json(restored);
      fields.putAll(details);
      out.println(Output.json(fields));
      return;
    }
    member.print(out, restored, source);
    if (Program.of(command).isEtcdTool()) {
      out.println(
          "The directory is for Balsa. To go back to etcd, restore with etcd's own etcdutl");
    }
    if (restored.members() > 1) {
      out.printf(
          "Restore all %d members from this %s before starting them%n", restored.members(), source);
    }
  }
}
