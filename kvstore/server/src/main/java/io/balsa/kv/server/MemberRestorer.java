package io.balsa.kv.server;

import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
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
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.StateFiles;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** Creates the data directory of a member of a new cluster from a snapshot or an archive. Immutable. */
public final class MemberRestorer {
  /*
   * All files are written to DIR.restoring next to the data directory and fsynced; one rename then publishes them. A
   * crash leaves either no data directory or a complete one, and the next attempt deletes the remains of DIR.restoring.
   * An existing directory may be a mount point, which can't be replaced: the files are then written to DIR/.restoring.
   * A rename onto a non-empty directory fails, so that even concurrent restores never overwrite data.
   *
   * All members are restored from the same snapshot and start with the same state. Raft treats this state as a snapshot
   * that ends with entry 1 of term 1. Therefore no member counts as having a blank disk, and the first election needs
   * only a majority of the members.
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
   * The member's flags, as for {@code balsa}, and the options that change the store's revision.
   *
   * @param standby whether the cluster follows another one until it is promoted
   * @param bumpRevision the number to add to the revision; by default {@link StateSource#defaultBump}
   * @param markCompacted whether to mark all revisions before the new revision as compacted; by default only if the
   *     revision is increased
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

    /** Returns the number to add to the restored revision: the option's value, or else 0 for a standby and the default for others. */
    public long bump(long defaultBump) {
      return bumpRevision.orElse(standby ? 0 : defaultBump);
    }
  }

  /** The effective restore options that change the state, after the source's defaults have been filled in. */
  private record Revisions(boolean standby, long bump, boolean markCompacted) {

    static Revisions of(Options options, long defaultBump) {
      boolean standby = options.standby();
      long bump = options.bump(defaultBump);
      boolean markCompacted = options.markCompacted().orElse(bump > 0);
      if (standby && bump > 0) {
        throw new RestoreException(
            "--standby requires --bump-revision=0, because a standby cluster has the revisions of"
                + " the cluster that it follows");
      }
      if (markCompacted && bump == 0) {
        throw new RestoreException(
            "--mark-compacted requires --bump-revision to be greater than 0");
      }
      return new Revisions(standby, bump, markCompacted);
    }
  }

  /** The restored member. */
  public record Result(
      Path dataDir,
      long clusterId,
      MemberId member,
      int members,
      long savedRevision,
      long revision,
      boolean hasAlarm) {}

  /**
   * Creates the data directory. Leaves no files behind if it throws.
   *
   * @throws io.balsa.kv.snapshot.SnapshotException if the snapshot is incomplete or damaged
   * @throws RestoreException if the options are invalid or the directory can't be created
   */
  public static Result restore(Path snapshot, Options options) throws IOException {
    return new MemberRestorer(MemberEnvironment.SYSTEM, Tuning.NONE).run(snapshot, options);
  }

  /** Like {@link #restore}, but creates the directory in the environment. The snapshot is a file of this machine. */
  public Result run(Path snapshot, Options options) throws IOException {
    check(options);
    try (EtcdSnapshot saved = EtcdSnapshot.open(snapshot, options.skipsHashCheck())) {
      return run(saved, options);
    }
  }

  /** Like {@link #run(Path, Options)}, for any source. */
  public Result run(StateSource saved, Options options) throws IOException {

    ServerConfig config = config(options);
    Path target = check(options);

    boolean containsLog =
        options
            .walDir()
            .filter(dir -> dir.toAbsolutePath().normalize().startsWith(target))
            .isPresent();
    Path staging =
        disk.exists(target) || containsLog
            ? target.resolve(DataDirectory.RESTORING)
            : target.resolveSibling(target.getFileName() + DataDirectory.RESTORING);
    deleteStaleStaging(staging);
    try {
      return create(staging, target, config, saved, options);
    } catch (StartupException | StorageException | IllegalArgumentException e) {
      throw new RestoreException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Returns the data directory that a restore would create. Writes nothing.
   *
   * @throws RestoreException if the options are invalid or the directory isn't empty
   */
  public Path check(Options options) throws IOException {
    Path target = config(options).dataDir().toAbsolutePath().normalize();
    var _ = Revisions.of(options, StateSource.USUAL_BUMP);
    rejectExisting(target);
    return target;
  }

  private ServerConfig config(Options options) {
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

  private void rejectExisting(Path target) throws IOException {
    if (!disk.exists(target)
        || (disk.isDirectory(target)
            && List.of(DataDirectory.RESTORING, "lost+found").containsAll(disk.list(target)))) {
      return;
    }
    throw new RestoreException(
        "the data directory "
            + target
            + " isn't empty. Nothing was written. Move the directory away, or choose a different"
            + " directory with --data-dir");
  }

  private Result create(
      Path staging, Path target, ServerConfig config, StateSource saved, Options options)
      throws IOException {
    InitialCluster cluster = config.initialCluster();
    MemberId self = cluster.memberId(config.name());
    LongFunction<MemberIdentity> identity =
        id -> new MemberIdentity(id, self, config.name(), BootstrapInfo.restored(cluster));
    // Use a provisional cluster id. The final one depends on the restored state, which for an
    // archive is known only after the replay.
    long draftId = MemberId.restoredClusterId(cluster.memberIds(), "");
    try (DataDirectory directory =
        DataDirectory.open(disk, staging, identity.apply(draftId), config.storage().walDir())) {
      try (ResourceStack resources = new ResourceStack()) {
        saved.createState(
            environment.runtime(resources),
            directory.state(),
            config.state(),
            options.progress(),
            directory::state);
        Revisions revisions = Revisions.of(options, saved.defaultBump());
        long clusterId = clusterId(cluster, saved, revisions);
        directory.changeIdentity(identity.apply(clusterId));
        long revision = startNewCluster(directory, config, revisions, saved.alarms());

        forceTree(staging);
        if (staging.startsWith(target)) {
          Path files = DataDirectory.filesIn(target);
          if (!disk.exists(files.resolveSibling(""))) {
            disk.createDirectories(files.resolveSibling(""));
          }
          new EtcdFiles(disk, target, config.storage().walDir()).markRestored();
          publish(disk, DataDirectory.filesIn(staging), files);
        } else {
          new EtcdFiles(disk, staging, config.storage().walDir()).markRestored();
          publish(disk, staging, target);
        }
        return new Result(
            target,
            clusterId,
            self,
            cluster.memberIds().size(),
            revision - revisions.bump(),
            revision,
            !saved.alarms().isEmpty());
      } catch (IOException | RuntimeException e) {
        if (!DataDirectory.hasIdentity(disk, target)) {
          disk.deleteAll(directory.log()); // It may be in --wal-dir.
        }
        throw e;
      } finally {
        disk.deleteAll(staging);
      }
    }
  }

  /**
   * Derives the cluster id from the members and the restored state, so that members restored from different states refuse each
   * other.
   */
  private static long clusterId(InitialCluster cluster, StateSource saved, Revisions revisions) {
    return MemberId.restoredClusterId(
        cluster.memberIds(),
        String.join(
            "\n",
            saved.hash(),
            String.join(",", cluster.peerUrls().keySet()),
            revisions.standby() ? "standby" : "",
            Long.toString(revisions.bump()),
            Boolean.toString(revisions.markCompacted())));
  }

  /** Makes a file durable, or a directory with its content. */
  private void forceTree(Path path) throws IOException {
    if (disk.isDirectory(path)) {
      for (String name : disk.list(path)) {
        forceTree(path.resolve(name));
      }
      disk.force(path);
    } else {
      try (Disk.File file = disk.open(path, Disk.Access.READ)) {
        file.force();
      }
    }
  }

  /** Turns the restored state into that of a new cluster, and creates its Raft log. Returns the new revision. */
  private long startNewCluster(
      DataDirectory directory, ServerConfig config, Revisions revisions, List<Alarm> alarms) {
    AppliedStateRow state =
        StateFiles.startNewCluster(
            directory.state(),
            config.state(),
            new StateFiles.NewCluster(
                SNAPSHOT_ENTRY,
                alarms,
                revisions.standby(),
                revisions.bump(),
                revisions.markCompacted()));
    Membership members = MemberList.initial(members(config.initialCluster()));
    try (LogStore log = environment.log(directory.log())) {
      OfflineLog.bootstrap(
          log, GroupId.DEFAULT, SNAPSHOT_ENTRY, members.withVersions(Versions.of(state.version())));
    }
    directory.recordLogLocation();
    directory.versionFile().raise(state.version());
    return state.revision();
  }

  /**
   * Returns the initial member list. All members have a name and therefore count as already started, so a member that
   * starts without its restored data is rejected. The members publish their client URLs when they start.
   */
  private static List<Member> members(InitialCluster cluster) {
    return cluster.peerUrls().keySet().stream()
        .map(name ->
            Member.newBuilder()
                .setID(cluster.memberId(name).value())
                .setName(name)
                .addAllPeerURLs(MemberUrls.texts(cluster.peerUrlsOf(name)))
                .build())
        .toList();
  }

  static void publish(Disk disk, Path staging, Path target) throws IOException {
    try {
      disk.rename(staging, target);
    } catch (IOException e) {
      throw renameFailed(target, e);
    }
    try {
      disk.force(target.resolveSibling(""));
    } catch (IOException e) {
      disk.deleteAll(target); // The rename may not be durable.
      throw renameFailed(target, e);
    }
  }

  private static RestoreException renameFailed(Path target, IOException e) {
    return new RestoreException(
        "can't rename the restored directory to "
            + target
            + ": "
            + e
            + ". The restored data was deleted",
        e);
  }

  /** Deletes the files of an interrupted restore. Fails if another restore holds the directory's lock. */
  private void deleteStaleStaging(Path staging) throws IOException {
    if (!disk.exists(staging)) {
      return;
    }
    Path files = DataDirectory.filesIn(staging);
    disk.createDirectories(files);
    Closeable lock =
        disk.lock(files.resolve("lock"))
            .orElseThrow(
                () -> new RestoreException("another restore is already writing to " + staging));
    try (lock) {
      disk.deleteAll(staging);
    }
  }
}
