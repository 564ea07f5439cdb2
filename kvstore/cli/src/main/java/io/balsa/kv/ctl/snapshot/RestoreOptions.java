package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of the commands that restore as etcd does: each member separately, into an empty directory. */
public final class RestoreOptions {
  public static final String DEFAULT_URL = "http://localhost:2380";
  public static final String BUMP_HELP =
      "0 continues the source's revisions, which is right only if its cluster has no later writes."
          + " By default, the new cluster begins above all earlier ones; another N also makes it begin above N.";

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

  @Option(names = "--bump-revision", paramLabel = "N", description = BUMP_HELP)
  private Optional<Long> bumpRevision = Optional.empty();

  @Option(
      names = "--mark-compacted",
      paramLabel = "true|false",
      arity = "0..1",
      fallbackValue = "true",
      description =
          "As in etcd. Earlier revisions are always compacted, unless --bump-revision is 0.")
  private Optional<Boolean> markCompacted = Optional.empty();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  public MemberRestorer.Options toOptions() {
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
        false,
        progress(command));
  }

  void useRulesOfEtcdutl() {
    if (markCompacted.orElse(false) != (bumpRevision.orElse(0L) > 0)) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--bump-revision and --mark-compacted belong together: set both");
    }
    markCompacted = Optional.empty();
  }

  /** Checks the options and the directory, and returns the restore into it. */
  public Restored.Target target() throws IOException {
    MemberRestorer restorer = new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE);
    restorer.check(toOptions());
    cleanUpAfterSignal(command);
    return source -> Optional.of(restorer.run(source, toOptions()));
  }

  /** Returns a restore into temporary files. */
  public static Restored.Target dryRun(CommandSpec command, Optional<Path> workDir) {
    return source -> {
      Invocation invocation = Invocation.of(command);
      Path parent = workDir.isPresent() ? workDir.get() : invocation.temporaryDirectory();
      Path state = invocation.scratchDirectory(parent).resolve("state");
      try (ThreadRuntime runtime = new ThreadRuntime()) {
        return source.createState(
            runtime, state, JvmHeap.stateOfTool(), progress(command), Optional::empty);
      }
    };
  }

  /** Lets a signal interrupt the restore, which then deletes its unfinished files. */
  public static void cleanUpAfterSignal(CommandSpec command) {
    Invocation.of(command).atEnd(new StopSignal(Thread.currentThread()::interrupt)::close);
  }

  public static StateSource.Progress progress(CommandSpec command) {
    return new ByteProgress(command.commandLine().getErr(), "restored");
  }
}
