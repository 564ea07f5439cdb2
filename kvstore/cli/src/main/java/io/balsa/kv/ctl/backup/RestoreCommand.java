package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.snapshot.LocalSource;
import io.balsa.kv.ctl.snapshot.RestoreOptions;
import io.balsa.kv.ctl.snapshot.Restored;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.JoinToken;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.MemberRestorer.Joined;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl restore} replaces a cluster with a new one, from an archive, a snapshot or a data directory. */
@Command(
    name = "restore",
    description =
        "Replaces the cluster with a new one, from an archive, a snapshot or a data directory.",
    footer = {
      "",
      """
      Stop one member, and run the command on its machine. It prints a command with --join for each \
      other member, which may keep running. Then start the first member again. The former data stays in \
      each data directory, under former-TIME.\
      """,
      "",
      """
      After the loss of a majority, name the survivor's own data directory as SOURCE. It then serves \
      without waiting for the others.\
      """,
      "",
      """
      The member's name, URLs and --wal-dir default to its ETCD_* variables or ETCD_CONFIG_FILE, and then to what its data \
      directory records.\
      """
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final Duration RESTART_MAX = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofMillis(100);

  @Parameters(
      paramLabel = "SOURCE",
      arity = "0..1",
      description =
          "URL of an archive, snapshot file, or data directory (default: ETCD_BALSA_BACKUP_URL).")
  private Optional<String> source = Optional.empty();

  @Option(
      names = "--join",
      paramLabel = "TOKEN",
      description = "Make this member follow the restore that has printed the token.")
  private Optional<String> token = Optional.empty();

  @Option(names = "--dry-run", description = "Read the source into TMPDIR, and change nothing.")
  private boolean isDryRun;

  @Option(
      names = "--timeline",
      paramLabel = "ID",
      description = "The history to use, if an error says that the archive has several.")
  private Optional<String> timeline = Optional.empty();

  @Option(names = "--bump-revision", paramLabel = "N", description = RestoreOptions.BUMP_HELP)
  private Optional<Long> bumpRevision = Optional.empty();

  @Mixin private ArchiveSource archive = new ArchiveSource();
  @Mixin private LocalSource local = new LocalSource();
  @Mixin private MemberSettings member = new MemberSettings();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  private final MemberRestorer restorer = new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE);

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = command.commandLine().getOut();
    if (token.isPresent()) {
      join(JoinToken.parse(token.get()), out);
      return 0;
    }
    String from =
        source
            .or(Invocation.of(command)::memberArchive)
            .orElseThrow(() -> invalid("name an archive, a snapshot or a data directory"));
    Restored restored = from.contains("://") ? fromArchive(from) : fromPath(Path.of(from));
    restored.print(out, command.commandLine().getErr(), output.isJson());
    if (!output.isJson() && restored.member().isPresent()) {
      restored
          .member()
          .flatMap(MemberRestorer.Result::token)
          .ifPresent(others ->
              out.printf(
                  "On the machine of each other member, run:%n  balsactl restore --join '%s'%n",
                  others));
      out.println("Start this member with its usual settings");
    }
    return 0;
  }

  private Restored fromArchive(String url) throws IOException {
    if (local.hasOwnOptions()) {
      throw invalid(
          "--source-wal-dir, --skip-hash-check and --balsa-backup-url don't apply to an archive");
    }
    ArchiveOptions options = ArchiveOptions.of(url, local.keyFile(), timeline);
    return archive.restore(command, options, 0, target(Optional.empty()));
  }

  private Restored fromPath(Path path) throws IOException {
    if (namesMoment()) {
      throw invalid(
          "only an archive has moments and timelines. If %s is one, write file://%s"
              .formatted(path, path.toAbsolutePath()));
    }
    return local.restore(command, path, target(Optional.of(path)));
  }

  private boolean namesMoment() {
    return !archive.moment().equals(Moment.LATEST) || timeline.isPresent();
  }

  private Restored.Target target(Optional<Path> path) throws IOException {
    if (isDryRun) {
      return RestoreOptions.dryRun(command, Optional.empty());
    }
    Flags settings = Invocation.of(command).memberSettings();
    // Amid an interrupted replacement, the directory tells nothing about the cluster's members.
    Replacement.resume(Disk.ofSystem(), member.dataDir(settings));
    MemberSettings.Resolved self = member.resolve(settings);
    if (self.peerUrls().isEmpty() && !self.members().isEmpty()) {
      throw invalid(
          "set --name and --initial-advertise-peer-urls, which the directory doesn't tell");
    }
    MemberRestorer.Options options =
        new MemberRestorer.Options(
            self.name().orElse("default"),
            self.members(),
            InitialCluster.DEFAULT_TOKEN,
            self.peerUrls().orElse(RestoreOptions.DEFAULT_URL),
            Optional.of(self.dataDir()),
            self.walDir(),
            false,
            bumpRevision,
            Optional.empty(),
            false,
            RestoreOptions.progress(command));
    boolean isSurvivor = path.filter(it -> MemberSettings.isSame(it, self.dataDir())).isPresent();
    RestoreOptions.cleanUpAfterSignal(command);
    return state -> Optional.of(restorer.replace(state, options, isSurvivor));
  }

  private void join(JoinToken cluster, PrintWriter out) throws IOException, InterruptedException {
    if (source.isPresent()
        || namesMoment()
        || isDryRun
        || bumpRevision.isPresent()
        || local.hasOwnOptions()
        || member.listsMembers()
        || output.isJson()) {
      throw invalid("--join takes only the member's directories, name and URLs");
    }
    MemberSettings.Resolved self = member.resolve(Invocation.of(command).memberSettings());
    String name = self.nameIn(cluster);
    switch (restorer.join(cluster, name, self.dataDir(), self.walDir())) {
      case Joined.Before() ->
          out.printf(
              "Nothing changed: %s already belongs to cluster %x%n",
              self.dataDir(), cluster.clusterId());
      case Joined.Now(Optional<Path> former, boolean isRunning) -> {
        if (isRunning) {
          awaitRestart(self.dataDir());
        }
        out.printf(
            "%s is member %s of the new cluster %x%n", self.dataDir(), name, cluster.clusterId());
        former.ifPresent(dir -> out.println("The former data is kept in " + dir));
        out.println(
            isRunning
                ? "The member has restarted, and copies the data when the first member runs"
                : "Start this member with its usual settings");
      }
    }
  }

  private static void awaitRestart(Path dataDir) throws InterruptedException {
    long start = System.nanoTime();
    while (Replacement.isPending(Disk.ofSystem(), dataDir)) {
      if (System.nanoTime() - start > RESTART_MAX.toNanos()) {
        throw new CtlException(
            "the member in %s still runs with its old data. Restart it, which completes the join"
                .formatted(dataDir));
      }
      Pause.of(POLL);
    }
  }

  private static CtlException invalid(String problem) {
    return new CtlException(CtlException.INVALID_ARGUMENTS, problem);
  }
}
