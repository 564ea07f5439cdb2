package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.server.MemberRestorer;
import java.io.IOException;
import java.io.PrintWriter;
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
  private static final String DEFAULT_URL = "http://localhost:2380";

  @Parameters(paramLabel = "FILE", description = "Snapshot to restore.")
  private Path file = Path.of("");

  @Option(names = "--name", description = "Name of the member (${DEFAULT-VALUE}).")
  private String name = "default";

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description = "All members of the new cluster: n1=URL,n2=URL (default: only this member).")
  private String initialCluster = "";

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "TOKEN",
      description = "Unique name of the new cluster (${DEFAULT-VALUE}).")
  private String token = "etcd-cluster";

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL,...",
      description = "URLs at which the other members reach this member (${DEFAULT-VALUE}).")
  private String advertisePeerUrls = DEFAULT_URL;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Directory to create. If it exists, it must be empty (default: NAME.etcd).")
  private Optional<Path> dataDir = Optional.empty();

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "Directory for the Raft log, if the member runs with this flag.")
  private Optional<Path> walDir = Optional.empty();

  @Option(
      names = "--standby",
      description =
          "Create a cluster that accepts no writes, but follows the cluster that saved the"
              + " snapshot: see 'balsactl migrate'.")
  private boolean standby;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Number to add to the revision (default: 1000000000; 0 for a snapshot of etcd,"
              + " and in etcdutl and etcdctl).")
  private Optional<Long> bumpRevision = Optional.empty();

  @Option(
      names = "--mark-compacted",
      paramLabel = "true|false",
      arity = "0..1",
      fallbackValue = "true",
      description =
          "Mark all revisions before the new revision as compacted"
              + " (default: true if --bump-revision is greater than 0).")
  private Optional<Boolean> markCompacted = Optional.empty();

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
      useRulesOfEtcdutl();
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
    MemberRestorer.Result restored =
        MemberRestorer.restore(
            file,
            new MemberRestorer.Options(
                name,
                initialCluster,
                token,
                advertisePeerUrls,
                dataDir,
                walDir,
                standby,
                bumpRevision,
                markCompacted,
                skipsHashCheck,
                new ByteProgress(command.commandLine().getErr(), "restored")));
    print(restored);
    return 0;
  }

  private void useRulesOfEtcdutl() {
    long bump = bumpRevision.orElse(0L);
    if (markCompacted.orElse(false) != (bump > 0)) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--bump-revision and --mark-compacted belong together: set both");
    }
    bumpRevision = Optional.of(bump);
  }

  private void print(MemberRestorer.Result restored) {
    PrintWriter out =
        Program.of(command).isEtcdTool()
            ? command.commandLine().getErr()
            : command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("dataDir", restored.dataDir().toString());
      fields.put("clusterId", Long.toHexString(restored.clusterId()));
      fields.put("memberId", restored.member().toString());
      fields.put("members", restored.members());
      fields.put("savedRevision", restored.savedRevision());
      fields.put("revision", restored.revision());
      out.println(Output.json(fields));
      return;
    }
    out.printf(
        "Created %s for member %s (%s) of the new cluster %s%n",
        restored.dataDir(), name, restored.member(), Long.toHexString(restored.clusterId()));
    out.printf(
        "The revision is %d (%d in the snapshot)%n", restored.revision(), restored.savedRevision());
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
