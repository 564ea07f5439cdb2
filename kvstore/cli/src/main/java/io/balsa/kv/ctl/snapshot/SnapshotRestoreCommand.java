package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.FormatOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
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
      At its first start, the new cluster jumps above all revisions that clients may have seen, and \
      compacts the earlier ones. Clients that remember an old revision therefore read their data again. \
      To move a stopped cluster with its revisions, set --bump-revision=0.\
      """,
      "",
      "'balsactl restore' does the same with fewer steps, and sets old data aside itself."
    })
final class SnapshotRestoreCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "Snapshot or data directory to restore.")
  private Path file = Path.of("");

  @Mixin private LocalSource source = new LocalSource();
  @Mixin private RestoreOptions member = new RestoreOptions();

  @Option(
      names = "--initial-memory-map-size",
      hidden = true,
      description = "Tunes bbolt, which Balsa doesn't use.")
  long unusedMapBytes;

  @Mixin private FormatOption output = new FormatOption();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    boolean isEtcdTool = Program.of(command).isEtcdTool();
    if (isEtcdTool) {
      member.useRulesOfEtcdutl();
    }
    Restored restored = source.restore(command, file, member.target());
    PrintWriter err = command.commandLine().getErr();
    PrintWriter out = isEtcdTool ? err : command.commandLine().getOut();
    restored.print(out, err, output.isJson());
    if (output.isJson()) {
      return 0;
    }
    if (isEtcdTool) {
      out.println(
          "The directory is for Balsa. To go back to etcd, restore with etcd's own etcdutl");
    }
    int members = restored.member().orElseThrow().member().origin().peerUrls().size();
    if (members > 1) {
      out.printf(
          "Restore all %d members from this %s before starting them%n", members, restored.source());
    }
    return 0;
  }
}
