package io.balsa.kv.server;

import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.JoinToken;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.FileOwner;
import io.balsa.kv.server.directory.FormerMember;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.StateFiles;
import io.balsa.kv.state.StateFiles.History;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Creates a member of a new cluster from a snapshot, a data directory or an archive. All restores and {@code --force-new-cluster} run
 * this code, and differ only in the new cluster's members. Immutable; the methods block.
 *
 * <p>The methods throw a {@link RestoreException} if the options are invalid or the directory can't be written, and a {@link
 * io.balsa.kv.snapshot.SnapshotException} if a snapshot is incomplete or damaged.
 */
public final class MemberRestorer {
  /**
   * Raft treats the restored state as a snapshot that ends with this entry. Therefore no restored member counts as having a blank disk,
   * and the first election needs only a majority of the voters.
   */
  private static final EntryId SNAPSHOT_ENTRY = new EntryId(1, 1);

  private final MemberEnvironment environment;
  private final Disk disk;
  private final Tuning tuning;

  public MemberRestorer(MemberEnvironment environment, Tuning tuning) {
    this.environment = environment;
    this.disk = environment.disk();
    this.tuning = tuning;
  }

  /**
   * The member's flags, as for {@code balsa}, and the options about the store's revision.
   *
   * @param standby whether the cluster follows another one until it is promoted
   * @param bumpRevision 0 to continue the source's revisions; otherwise a revision above which the new history must begin
   * @param markCompacted etcd's option, which must agree with the former: a new history always compacts the old one
   * @param skipsHashCheck whether to restore the snapshot even if its hash doesn't match
   */
  public record Options(
      String name,
      String initialCluster,
      String initialClusterToken,
      String initialAdvertisePeerUrls,
      Optional<Path> dataDir,
      Optional<Path> walDir,
      boolean standby,
      Optional<Long> bumpRevision,
      Optional<Boolean> markCompacted,
      boolean skipsHashCheck,
      StateSource.Progress progress) {

    private boolean beginsHistory() {
      return bumpRevision.map(bump -> bump > 0).orElse(!standby);
    }

    private void checkRevisions() {
      if (bumpRevision.orElse(0L) < 0) {
        throw new RestoreException("--bump-revision must not be negative");
      } else if (standby && beginsHistory()) {
        throw new RestoreException(
            "--standby requires --bump-revision=0, because a standby cluster has the revisions of"
                + " the cluster that it follows");
      } else if (markCompacted.orElse(beginsHistory()) != beginsHistory()) {
        throw new RestoreException(
            beginsHistory()
                ? "--mark-compacted=false requires --bump-revision=0, or watchers would miss changes"
                : "--mark-compacted requires --bump-revision to be greater than 0");
      }
    }

    private KnownRevisions known(StateSource source) throws IOException {
      return KnownRevisions.of(source, bumpRevision.orElse(0L));
    }

    private History history(
        KnownRevisions known, RaftRuntime runtime, int awaitedMembers, boolean isReplacement) {
      if (!beginsHistory()) {
        return standby ? new History.Standby() : new History.Continued();
      }
      long highest = known.requireBound(runtime.currentTimeMillis());
      return new History.New(new PendingHistory(highest, awaitedMembers, isReplacement));
    }
  }

  /**
   * The restored member.
   *
   * @param savedRevision the revision of the source
   * @param formerData where the directory's former content is
   * @param token for the other members, unless each is restored from the source
   */
  public record Result(
      Path dataDir,
      MemberIdentity member,
      long savedRevision,
      History history,
      boolean hasAlarm,
      Optional<Path> formerData,
      Optional<JoinToken> token) {}

  /** What {@link #join} has done. */
  public sealed interface Joined {
    /** The directory already belongs to the token's cluster. */
    record Before() implements Joined {}

    /** @param isRunning whether the old member still runs, and has to replace its files itself */
    record Now(Optional<Path> formerData, boolean isRunning) implements Joined {}
  }

  /** The new cluster, as one member sees it. */
  private record Founding(
      MemberIdentity self, Membership members, History history, Optional<JoinToken> token) {}

  /** Chooses the new cluster when the source has been read into a state directory. */
  private interface Founder {
    Founding found(Path state, RaftRuntime runtime) throws IOException;
  }

  /** Like {@link #run(Path, Options)}, on this machine. */
  public static Result restore(Path snapshot, Options options) throws IOException {
    return new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE).run(snapshot, options);
  }

  /** Like {@link #run(StateSource, Options)}, for a snapshot that is a file of this machine. */
  public Result run(Path snapshot, Options options) throws IOException {
    check(options);
    try (EtcdSnapshot saved = EtcdSnapshot.open(snapshot, options.skipsHashCheck())) {
      return run(saved, options);
    }
  }

  /** Restores as etcd does: into an empty directory, and once for each member, all from the same state. */
  public Result run(StateSource source, Options options) throws IOException {
    check(options);
    ServerConfig config = config(options);
    InitialCluster cluster = config.initialCluster();
    return create(
        config,
        source,
        options.progress(),
        (_, runtime) ->
            new Founding(
                new MemberIdentity(
                    clusterId(cluster, source, options),
                    cluster.memberId(config.name()),
                    config.name(),
                    BootstrapInfo.restored(cluster).with(source.origin())),
                MemberList.initial(startedMembers(cluster)),
                options.history(options.known(source), runtime, 0, false),
                Optional.empty()));
  }

  /** Fails if the options are invalid, or {@link #run} would find the directory or the place of its log in use. Writes nothing. */
  public void check(Options options) throws IOException {
    ServerConfig config = config(options);
    Path target = config.dataDir().toAbsolutePath().normalize();
    boolean isInterrupted =
        Replacement.isPending(disk, target) && !DataDirectory.hasIdentity(disk, target);
    if (!isInterrupted && !Replacement.isVacant(disk, target)) {
      throw new RestoreException(
          ("the data directory %s isn't empty. Nothing was written. Choose a different directory with --data-dir,"
                  + " or use 'balsactl restore', which sets the old data aside")
              .formatted(target));
    }
    Optional<Path> log = options.walDir().map(dir -> dir.resolve("log"));
    if (!isInterrupted
        && log.isPresent()
        && disk.exists(log.get())
        && !DirectoryRepair.listData(disk, log.get()).isEmpty()) {
      throw new RestoreException(
          log.get()
              + " isn't empty. Nothing was written. Move it away if it is the log of a former member, or correct --wal-dir");
    }
  }

  /**
   * Restores the first member of a cluster in place of a stopped member, or into an empty directory. The other members {@link #join}.
   *
   * <p>The cluster serves only when a majority of its members has started. The old cluster has then lost its own majority, and restores
   * on several machines don't yield several clusters that serve.
   *
   * @param servesAlone for the survivor of a lost majority, which shouldn't wait for new machines
   */
  public Result replace(StateSource source, Options options, boolean servesAlone)
      throws IOException {
    ServerConfig config = config(options);
    Replacement.resume(disk, config.dataDir());
    DataDirectory.requireStopped(disk, config.dataDir());
    Optional<FormerMember> former = FormerMember.find(disk, config.dataDir());
    return create(
        config,
        source,
        options.progress(),
        (state, runtime) -> {
          JoinToken token =
              new JoinToken(
                  runtime.secureRandom().nextLong(),
                  source.origin(),
                  config.name(),
                  config.initialCluster().peerUrls());
          Member self = token.member(config.name());
          List<Member> others = token.members().stream().filter(it -> !it.equals(self)).toList();
          long sourceCluster = StateFiles.timeline(state, config.state()).getClusterId();
          boolean isReplacement =
              former
                  .filter(old -> old.identity().clusterId() == sourceCluster)
                  .filter(
                      old -> urlsOf(old.members().members()).containsAll(urlsOf(token.members())))
                  .isPresent();
          KnownRevisions known =
              withThisMachine(options.known(source), config, source, state, runtime);
          return new Founding(
              identity(token, config.name()),
              MemberList.initial(self.toBuilder().setName(config.name()).build(), others),
              options.history(
                  known, runtime, servesAlone ? 1 : (others.size() + 1) / 2 + 1, isReplacement),
              others.isEmpty() ? Optional.empty() : Optional.of(token));
        });
  }

  private KnownRevisions withThisMachine(
      KnownRevisions known,
      ServerConfig config,
      StateSource source,
      Path state,
      RaftRuntime runtime)
      throws IOException {
    return known.withThisMachine(
        disk, config, source, state.resolveSibling("abandoned"), runtime.currentTimeMillis());
  }

  private static Set<String> urlsOf(List<Member> members) {
    return members.stream()
        .flatMap(member -> member.getPeerURLsList().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Makes a directory that of a further member of a restored cluster. It copies the data from the first member at its next start.
   *
   * @param name the member's name in the token
   */
  public Joined join(JoinToken token, String name, Path dataDir, Optional<Path> walDir)
      throws IOException {
    try (Replacement replacement = open(dataDir, walDir)) {
      var _ = replacement.tryFinish(); // An interrupted one may have moved some files already.
      if (belongsTo(token, dataDir)) {
        return new Joined.Before();
      }
      for (Path former : Replacement.listFormer(disk, dataDir)) {
        if (belongsTo(token, former)) {
          throw new RestoreException(
              ("this member has left the token's cluster %x for a later restore. Nothing was changed. Use the token of the latest"
                      + " restore. To return to that cluster anyway, first move %s elsewhere")
                  .formatted(token.clusterId(), former));
        }
      }
      MemberIdentity self = identity(token, name);
      DataDirectory.open(disk, replacement.stage(), self, Optional.empty()).close();
      Optional<Path> former = replacement.decide(walDir, nowMillis());
      return new Joined.Now(former, !replacement.tryFinish());
    }
  }

  private boolean belongsTo(JoinToken token, Path dataDir) throws IOException {
    return FormerMember.find(disk, dataDir)
        .filter(old -> old.identity().clusterId() == token.clusterId())
        .isPresent();
  }

  private static MemberIdentity identity(JoinToken token, String name) {
    BootstrapInfo origin =
        new BootstrapInfo(
            BootstrapInfo.Kind.RESTORED,
            BootstrapInfo.joined(token.members()).peerUrls(),
            token.origin(),
            Optional.of(token.first()).filter(first -> !first.equals(name)).map(token::memberId));
    return new MemberIdentity(token.clusterId(), token.memberId(name), name, origin);
  }

  /** Restores a member's own directory as the only member of a new cluster. As in etcd, it keeps its id, and a standby remains one. */
  Result force(ServerConfig config, StoppedMemberState source, Member self) throws IOException {
    BootstrapInfo origin =
        BootstrapInfo.joined(List.of(self)).with(BootstrapInfo.Kind.FORCED).with(source.origin());
    return create(
        config,
        source,
        (_, _) -> {},
        (state, runtime) -> {
          long highest =
              withThisMachine(KnownRevisions.of(source, 0), config, source, state, runtime)
                  .highest();
          return new Founding(
              new MemberIdentity(
                  runtime.secureRandom().nextLong(),
                  new MemberId(self.getID()),
                  self.getName(),
                  origin),
              MemberList.initial(List.of(self)),
              source.isStandby()
                  ? new History.Standby()
                  : new History.New(new PendingHistory(highest, 0, false)),
              Optional.empty());
        });
  }

  private ServerConfig config(Options options) {
    options.checkRevisions();
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + options.name());
    flags.add("--initial-cluster-token=" + options.initialClusterToken());
    flags.add("--initial-advertise-peer-urls=" + options.initialAdvertisePeerUrls());
    options.dataDir().ifPresent(dir -> flags.add("--data-dir=" + dir));
    options.walDir().ifPresent(dir -> flags.add("--wal-dir=" + dir));
    if (!options.initialCluster().isEmpty()) {
      flags.add("--initial-cluster=" + options.initialCluster());
    }
    try {
      return ServerConfig.of(Flags.parse(flags, new TreeMap<>()), disk, tuning);
    } catch (UsageException e) {
      throw new RestoreException(String.valueOf(e.getMessage()), e);
    }
  }

  private Replacement open(Path dataDir, Optional<Path> walDir) throws IOException {
    FileOwner owner =
        environment.owner(List.of(DataDirectory.filesIn(dataDir), dataDir, walDir.orElse(dataDir)));
    return new Replacement(disk, dataDir, owner);
  }

  private Result create(
      ServerConfig config, StateSource source, StateSource.Progress progress, Founder founder)
      throws IOException {
    Optional<Path> walDir = config.storage().walDir();
    try (Replacement replacement = open(config.dataDir(), walDir);
        ResourceStack resources = new ResourceStack()) {
      RaftRuntime runtime = environment.runtime(resources);
      Founding founding;
      long revision;
      try (DataDirectory staged =
          DataDirectory.open(disk, replacement.stage(), draftIdentity(config), Optional.empty())) {
        source.createState(runtime, staged.state(), config.state(), progress, staged::state);
        founding = founder.found(staged.state(), runtime);
        revision = startNewCluster(staged, config, founding, source);
      }
      DataDirectory.requireStopped(disk, config.dataDir());
      Optional<Path> former = replacement.decide(walDir, runtime.currentTimeMillis());
      finish(replacement, config.dataDir());
      return new Result(
          config.dataDir().toAbsolutePath().normalize(),
          founding.self(),
          revision,
          founding.history(),
          !source.alarms().isEmpty(),
          former,
          founding.token());
    } catch (StartupException | StorageException | IllegalArgumentException e) {
      throw new RestoreException(String.valueOf(e.getMessage()), e);
    }
  }

  private static void finish(Replacement replacement, Path dataDir) {
    String advice = "Nothing was deleted. The member's next start completes the restore";
    try {
      if (!replacement.tryFinish()) {
        throw new RestoreException(
            "the member in %s was started during the restore. %s".formatted(dataDir, advice));
      }
    } catch (IOException e) {
      throw new RestoreException(
          "can't move the restored files into %s: %s. %s".formatted(dataDir, e, advice), e);
    }
  }

  /** The real identity may depend on the restored state, which for an archive is known only after the replay. */
  private static MemberIdentity draftIdentity(ServerConfig config) {
    return new MemberIdentity(1, new MemberId(1), config.name(), BootstrapInfo.joined(List.of()));
  }

  private long nowMillis() {
    try (ResourceStack resources = new ResourceStack()) {
      return environment.runtime(resources).currentTimeMillis();
    }
  }

  /**
   * Derives the cluster id from the members and the restored state, so that members restored from different states refuse each
   * other.
   */
  private static long clusterId(InitialCluster cluster, StateSource source, Options options) {
    return MemberId.restoredClusterId(
        cluster.memberIds(),
        String.join(
            "\n",
            source.hash(),
            String.join(",", cluster.peerUrls().keySet()),
            options.standby() ? "standby" : "",
            options.beginsHistory() ? "new" : "0",
            Boolean.toString(options.beginsHistory())));
  }

  /** Turns the restored state into that of a new cluster, and creates its Raft log. Returns the state's revision. */
  private long startNewCluster(
      DataDirectory staged, ServerConfig config, Founding founding, StateSource source)
      throws IOException {
    staged.changeIdentity(founding.self());
    AppliedStateRow state =
        StateFiles.startNewCluster(
            staged.state(),
            config.state(),
            new StateFiles.NewCluster(SNAPSHOT_ENTRY, source.alarms(), founding.history()));
    Membership members = founding.members().withVersions(Versions.of(state.version()));
    try (LogStore log = environment.log(staged.log())) {
      OfflineLog.bootstrap(log, GroupId.DEFAULT, SNAPSHOT_ENTRY, members);
    }
    staged.recordLogLocation();
    staged.versionFile().raise(state.version());
    return state.revision();
  }

  /**
   * Returns the initial member list. All members have a name and therefore count as already started, so a member that
   * starts without its restored data is rejected. The members publish their client URLs when they start.
   */
  private static List<Member> startedMembers(InitialCluster cluster) {
    return cluster.peerUrls().keySet().stream()
        .map(name ->
            Member.newBuilder()
                .setID(cluster.memberId(name).value())
                .setName(name)
                .addAllPeerURLs(MemberUrls.texts(cluster.peerUrlsOf(name)))
                .build())
        .toList();
  }
}
