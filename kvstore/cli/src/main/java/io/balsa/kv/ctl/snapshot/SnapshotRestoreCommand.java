package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.server.MemberRestorer;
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

/** {@code balsactl snapshot restore}. */
@Command(
    name = "restore",
    description = "Creates the data directory of a member of a new cluster from a snapshot.",
    footer = {
      "",
      """
      The snapshot may be one of Balsa or of etcd 3.4 to 3.7, or the file member/snap/db of a stopped \
      member of etcd.\
      """,
      "",
      """
      Run it once for each member with the same file, --initial-cluster and token; then start the \
      members with the same flags. The new cluster has a new id. It keeps keys, leases, users and \
      roles, but not the members and alarms.\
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
  @Parameters(paramLabel = "FILE", description = "Snapshot to restore.")
  private Path file = Path.of("");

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
    if (skipsHashCheck) {
      command
          .commandLine()
          .getErr()
          .println(
              "warning: not verifying the hash of "
                  + file
                  + ". If the file is damaged, the new cluster may lack keys or have wrong values");
    }
    print(MemberRestorer.restore(file, member.toOptions(skipsHashCheck)));
    return 0;
  }

  private void print(MemberRestorer.Result restored) {
    PrintWriter out =
        Program.of(command).isEtcdTool()
            ? command.commandLine().getErr()
            : command.commandLine().getOut();
    if (output.isJson()) {
      out.println(Output.json(RestoreOptions.json(restored)));
      return;
    }
    member.print(out, restored, "snapshot");
    if (Program.of(command).isEtcdTool()) {
      out.println(
          "The directory is for Balsa. To go back to etcd, restore with etcd's own etcdutl");
    }
    if (restored.members() > 1) {
      out.printf(
          "Restore all %d members from this snapshot before starting them%n", restored.members());
    }
  }
}
