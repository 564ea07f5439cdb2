package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.server.MemberRestorer;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of the commands that create a member of a new cluster, and their common output. */
public final class RestoreOptions {
  private static final String DEFAULT_URL = "http://localhost:2380";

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
  private String token = InitialCluster.DEFAULT_TOKEN;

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
              + " snapshot: see 'balsactl standby'.")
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

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  public MemberRestorer.Options toOptions(boolean skipsHashCheck) {
    return new MemberRestorer.Options(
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
        new ByteProgress(command.commandLine().getErr(), "restored"));
  }

  void useRulesOfEtcdutl() {
    long bump = bumpRevision.orElse(0L);
    if (markCompacted.orElse(false) != (bump > 0)) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--bump-revision and --mark-compacted belong together: set both");
    }
    bumpRevision = Optional.of(bump);
  }

  public static Map<String, Object> json(MemberRestorer.Result restored) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("dataDir", restored.dataDir().toString());
    fields.put("clusterId", Long.toHexString(restored.clusterId()));
    fields.put("memberId", restored.member().toString());
    fields.put("members", restored.members());
    fields.put("savedRevision", restored.savedRevision());
    fields.put("revision", restored.revision());
    return fields;
  }

  /** @param source the noun for the origin of the state */
  public void print(PrintWriter out, MemberRestorer.Result restored, String source) {
    out.printf(
        "Created %s for member %s (%s) of the new cluster %s%n",
        restored.dataDir(), name, restored.member(), Long.toHexString(restored.clusterId()));
    out.printf(
        "The revision is %d (%d in the %s)%n",
        restored.revision(), restored.savedRevision(), source);
  }
}
