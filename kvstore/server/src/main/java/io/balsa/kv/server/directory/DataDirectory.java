package io.balsa.kv.server.directory;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryLocation;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.lifecycle.VersionStamp;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a member, locked while the member runs. Opened and closed by the thread that runs the server.
 *
 * <p>The files are in {@code member/balsa}, because scripts for etcd test, move, replace and delete {@code member}.
 *
 * <pre>
 * identity     cluster and member that own the data
 * version      the finalized store version, if it isn't the first; see VersionFile
 * removed      exists if the member was removed from its cluster
 * displaced-*  exists if an older cluster has the place of the one with these ids; holds the evidence
 * outvoted     exists if the next repair must keep the state
 * members      a recent member list, see MembersFile
 * location     the URLs at which the member has last run, see MemberLocation
 * lock         locked by the running process
 * running      exists from the start until an orderly shutdown
 * log/         Raft log, unless --wal-dir names another directory
 * log.location where the Raft log is, see LogLocation
 * state/       key-value state
 * snapshots/   snapshots received from a leader
 * converted, unchanged   exist if the data came from etcd's files, see EtcdFiles
 * cluster, repair, keeping, log.damaged-N, *.kept-N   see DirectoryRepair
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);

  /** The directory in which a restore prepares its files. */
  public static final String RESTORING = ".restoring";

  private static final String IDENTITY = "identity";
  private static final String LOCK = "lock";
  private static final String RUNNING = "running";
  private static final String REMOVED = "removed";
  private static final String OUTVOTED = "outvoted";

  private final Disk disk;
  private final Path dir;
  private final LogLocation logLocation;
  private Closeable lock;
  private MemberIdentity identity;

  private DataDirectory(
      Disk disk, Path dir, LogLocation logLocation, Closeable lock, MemberIdentity identity) {
    this.disk = disk;
    this.dir = dir;
    this.logLocation = logLocation;
    this.lock = lock;
    this.identity = identity;
  }

  /**
   * Opens or creates the directory. Validates the directory before creating the lock file, so that a rejected directory
   * stays unchanged. Validates the identity file again while holding the lock.
   *
   * @param walDir the directory of the Raft log; empty for {@code log} in the data directory
   * @throws StartupException if the directory is unusable, in use, or belongs to another member, or if the log is missing
   * @throws UnsupportedFormatException if another build of Balsa wrote the directory or the log
   */
  public static DataDirectory open(
      Disk disk, Path dir, MemberIdentity self, Optional<Path> walDir) {
    LogLocation logLocation = LogLocation.of(disk, filesIn(dir), walDir);
    try {
      if (verifyIdentity(disk, dir, self).isEmpty() && disk.exists(filesIn(dir))) {
        rejectOwnerlessFiles(disk, filesIn(dir));
      }
      logLocation.verify();
      if (!logLocation.isDefault()) {
        requireSupportedStore(disk, logLocation.path());
      }
      logLocation.rejectLogOfOriginal();
      if (!logLocation.isDefault() && !disk.exists(logLocation.path())) {
        disk.createDirectories(logLocation.path());
      }
    } catch (IOException e) {
      throw unusable(dir, e);
    }
    return lockAndOpen(disk, dir, logLocation, self);
  }

  private static DataDirectory lockAndOpen(
      Disk disk, Path dir, LogLocation logLocation, MemberIdentity self) {
    try {
      disk.createDirectories(filesIn(dir));
      Closeable lock = lock(disk, dir);
      try {
        Optional<MemberIdentity> found = verifyIdentity(disk, dir, self);
        if (found.isEmpty()) {
          disk.replace(filesIn(dir), IDENTITY, self.encode());
        } else {
          // Fsync the directory: the identity file may not be durable yet if its writer crashed.
          disk.force(filesIn(dir));
        }
        logLocation.recordBeforeCreation();
        return new DataDirectory(disk, dir, logLocation, lock, found.orElse(self));
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  public static StartupException unusable(Path dir, IOException e) {
    return new StartupException(
        "can't use the data directory "
            + dir
            + ": "
            + e.getClass().getSimpleName()
            + ": "
            + e.getMessage()
            + ". "
            + remedy(e),
        e);
  }

  private static String remedy(IOException e) {
    if (e instanceof AccessDeniedException) {
      return "If another user has restored or copied the files, give them to the member's user with 'chown -R'";
    }
    return String.valueOf(e.getMessage()).contains("Read-only file system")
        ? "Check the mount. Under systemd, add the directory to the unit's ReadWritePaths"
        : "Fix this and start again";
  }

  /** Returns the directory of Balsa's files in a data directory. */
  public static Path filesIn(Path dir) {
    return dir.resolve("member").resolve("balsa");
  }

  /** Whether the directory contains a member of this build, of an older one, or of etcd. */
  public static boolean hasData(Path dir) {
    return hasIdentity(dir)
        || Files.exists(dir.resolve(LogLocation.FILE))
        || new EtcdFiles(Disk.ofSystem(), dir, Optional.empty()).hasDatabase();
  }

  /** Whether the directory certainly contains no member's files, not even incomplete ones. */
  public static boolean isUnused(Path dir) {
    return Files.notExists(dir.resolve("member")) && !hasData(dir);
  }

  /** Whether a member has started in this directory before. */
  public static boolean hasIdentity(Path dir) {
    return hasIdentity(Disk.ofSystem(), dir);
  }

  public static boolean hasIdentity(Disk disk, Path dir) {
    try {
      return disk.exists(filesIn(dir).resolve(IDENTITY));
    } catch (IOException e) {
      return false; // Opening the directory reports the error.
    }
  }

  /**
   * Returns the identity of the member that owns the directory, if one has started in it. Writes nothing.
   *
   * @throws StartupException if the identity can't be read
   * @throws RemovedException if the member was removed from its cluster
   */
  public static Optional<MemberIdentity> findIdentity(Path dir) {
    return findIdentity(Disk.ofSystem(), dir);
  }

  public static Optional<MemberIdentity> findIdentity(Disk disk, Path dir) {
    // Read the identity first, which checks the data format. The other files have a meaning only in
    // a supported format.
    Optional<MemberIdentity> owner = findOwner(disk, dir);
    if (isRemoved(disk, dir)) {
      throw new RemovedException(dir);
    }
    return owner;
  }

  /** Like {@link #findIdentity}, but also returns a removed member. */
  public static Optional<MemberIdentity> findOwner(Disk disk, Path dir) {
    try {
      return readIdentity(disk, dir);
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  public static boolean isRemoved(Disk disk, Path dir) {
    try {
      return disk.exists(filesIn(dir).resolve(REMOVED));
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /**
   * Checks the version stamps in a data directory, without a lock and without writing. Accepts missing and damaged ones.
   *
   * @throws UnsupportedFormatException if another build of Balsa wrote the directory in a format that this one can't read
   */
  public static void requireSupportedFormat(Disk disk, Path dir) throws IOException {
    Path files = filesIn(dir);
    new VersionFile(disk, files).requireSupported();
    requireSupportedIdentity(disk, files.resolve(IDENTITY));
    requireSupportedStore(disk, files.resolve("log"));
    requireSupportedStore(disk, files.resolve("snapshots"));
  }

  /** Like {@link #requireSupportedFormat}, for the directory of a log or of snapshots. */
  public static void requireSupportedStore(Disk disk, Path store) throws IOException {
    try {
      VersionStamp.requireSupported(disk, store);
    } catch (UnsupportedFormatException e) {
      throw StoreVersion.withWayAcross(e);
    }
  }

  private static void requireSupportedIdentity(Disk disk, Path file) throws IOException {
    try {
      if (disk.exists(file) && !disk.isDirectory(file)) {
        MemberIdentity.requireSupportedFormat(file, disk.read(file));
      }
    } catch (UnsupportedFormatException e) {
      throw StoreVersion.withWayAcross(e);
    }
  }

  /** Durably marks the member as removed, which prevents further starts. */
  public void markRemoved() {
    try {
      disk.replace(filesIn(dir), REMOVED, new byte[0]);
    } catch (IOException e) {
      // Not fatal: without the marker file, the other members reject this member when it starts
      // again.
      log.warn("can't mark the member in {} as removed from its cluster", dir, e);
    }
  }

  /** Durably records that this Raft cluster must not serve again. The record doesn't apply to a cluster that is made from its data. */
  public void markDisplaced(long raftCluster, String evidence) {
    try {
      disk.replace(filesIn(dir), displaced(raftCluster), evidence.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // Not fatal: the next start finds the older cluster again, or hears of it from a peer.
      log.warn("can't record in {} that this cluster has stopped: {}", dir, e.toString());
    }
  }

  /** Returns the evidence that {@link #markDisplaced} has recorded. */
  public Optional<String> findDisplacement(long raftCluster) {
    Path file = filesIn(dir).resolve(displaced(raftCluster));
    try {
      return disk.exists(file)
          ? Optional.of(new String(disk.read(file), StandardCharsets.UTF_8))
          : Optional.empty();
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  private String displaced(long raftCluster) {
    return "displaced-%016x-%016x".formatted(identity.clusterId(), raftCluster);
  }

  /** Throws a {@link StartupException} if the path exists on this machine, but this process can't use it as a directory. */
  public static void requireAccess(Path dir) {
    if (!Files.exists(dir)) {
      return; // If a parent is inaccessible, opening the directory reports why.
    }
    if (!Files.isDirectory(dir)) {
      throw new StartupException("the data directory " + dir + " is not a directory");
    }
    if (!Files.isWritable(dir) || !Files.isReadable(dir)) {
      throw new StartupException(
          "the data directory "
              + dir
              + " isn't readable and writable. Check its owner and, under systemd, the unit's ReadWritePaths");
    }
  }

  /** Rejects a directory without an identity if it contains any files except those of an interrupted first start. */
  private static void rejectOwnerlessFiles(Disk disk, Path files) throws IOException {
    for (String name : disk.list(files)) {
      if (!name.equals(LOCK) && !name.equals(IDENTITY + ".tmp")) {
        throw new StartupException(
            files
                + " contains '"
                + name
                + "' but no identity file. Keep the directory, and restore its file 'identity'");
      }
    }
  }

  private static Closeable lock(Disk disk, Path dir) throws IOException {
    return disk.lock(filesIn(dir).resolve(LOCK)).orElseThrow(() -> inUse(dir));
  }

  static StartupException inUse(Path dir) {
    return new StartupException("the data directory " + dir + " is in use by another process");
  }

  /** Prevents starts of the member until the result is closed; empty if it is running. */
  static Optional<Closeable> tryLock(Disk disk, Path dir) throws IOException {
    Path file = filesIn(dir).resolve(LOCK);
    return disk.exists(file) ? disk.lock(file) : Optional.of(() -> {});
  }

  /** Throws a {@link StartupException} if a member is running in the directory. */
  public static void requireStopped(Disk disk, Path dir) throws IOException {
    tryLock(disk, dir)
        .orElseThrow(() ->
            new StartupException(
                "the member in " + dir + " is running. Stop it first. Nothing was changed"))
        .close();
  }

  /** Unlocks the directory while a {@link Replacement} runs, and continues with the files and the identity that it leaves. */
  public void reopenAfter(Runnable replacement) {
    close();
    replacement.run();
    try {
      lock = lock(disk, dir);
      identity = readIdentity(disk, dir).orElseThrow();
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  private static Optional<MemberIdentity> readIdentity(Disk disk, Path dir) throws IOException {
    Path file = filesIn(dir).resolve(IDENTITY);
    if (!disk.exists(file)) {
      rejectMisplacedData(disk, dir);
      return Optional.empty();
    }
    requireSupportedFormat(disk, dir);
    try {
      return Optional.of(MemberIdentity.decode(disk.read(file)));
    } catch (IllegalArgumentException e) {
      throw new StartupException("the file " + file + " " + e.getMessage(), e);
    }
  }

  /** Prevents that a member starts empty next to data that isn't in {@code member/balsa}. */
  private static void rejectMisplacedData(Disk disk, Path dir) throws IOException {
    requireSupportedIdentity(disk, dir.resolve(IDENTITY));
    if (disk.exists(dir.resolve(LogLocation.FILE))) {
      throw new StartupException(
          dir
              + " contains a member's files, which this build expects in its subdirectory member/balsa."
              + " Correct --data-dir, or start the build that wrote them");
    }
    if (disk.exists(dir.resolve(RESTORING))) {
      throw new StartupException(
          "a restore into "
              + dir
              + " hasn't finished. Repeat the restore, or delete "
              + dir.resolve(RESTORING)
              + " to start without data");
    }
  }

  private static Optional<MemberIdentity> verifyIdentity(Disk disk, Path dir, MemberIdentity self)
      throws IOException {
    Optional<MemberIdentity> owner = readIdentity(disk, dir);
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    MemberIdentity found = owner.get();
    if (found.clusterId() != self.clusterId()) {
      throw new StartupException(
          "the data directory "
              + dir
              + " belongs to another cluster: "
              + Long.toHexString(found.clusterId())
              + ", not "
              + Long.toHexString(self.clusterId()));
    }
    if (!found.member().equals(self.member())) {
      throw new StartupException(
          "the data directory "
              + dir
              + " belongs to another member: "
              + found.describe()
              + ", not "
              + self.describe());
    }
    return owner;
  }

  public MemberIdentity identity() {
    return identity;
  }

  public VersionFile versionFile() {
    return new VersionFile(disk, filesIn(dir));
  }

  public DirectoryLocation location() {
    return new DirectoryLocation(disk, filesIn(dir));
  }

  public MembersFile membersFile() {
    return new MembersFile(disk, filesIn(dir), identity);
  }

  /** Durably deletes the {@link MembersFile}, so that only the members in the identity are known. */
  private void forgetMembers() {
    try {
      disk.deleteAll(filesIn(dir).resolve(MembersFile.FILE));
      disk.force(filesIn(dir));
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /** Replaces the identity; durable on return. */
  public void changeIdentity(MemberIdentity changed) {
    try {
      disk.replace(filesIn(dir), IDENTITY, changed.encode());
      identity = changed;
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /**
   * Fails if the log has data but no identity, although the member has joined a Raft cluster. Raft would take such a log for
   * restored data, and the member would never join its cluster again.
   *
   * @throws DataCorruptionException if the identity is lost
   */
  public void requireIdentityOf(LogStore raftLog) {
    try {
      if (raftLog.readIdentity().isEmpty()
          && !raftLog.groups().isEmpty()
          && repair().cluster() != HostIdentity.NO_CLUSTER) {
        throw new DataCorruptionException(log() + " has data, but has lost its identity");
      }
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /** Durably records that data is damaged, so that the next start repairs it. */
  public void recordDamage(DataCorruptionException damage) {
    try {
      keepDataIfOutvoted(damage);
      repair().recordDamage(String.valueOf(damage.getMessage()));
    } catch (IOException e) {
      // Not fatal: the member stops anyway, and finds the damage again.
      log.warn("can't record in {} that the data is damaged: {}", dir, e.toString());
    }
  }

  /** If a majority has outvoted this member's data, durably records that the next {@link #clear} must keep it. */
  public void keepDataIfOutvoted(DataCorruptionException damage) throws IOException {
    if (damage instanceof DataCorruptionException.Outvoted) {
      disk.replace(filesIn(dir), OUTVOTED, new byte[0]);
    }
  }

  /** Durably withdraws the record of damage, so that the next start attempts no repair. */
  public void forgetDamage() {
    try {
      repair().forgetDamage();
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /** Returns how the former process has ended, and when the data was last repaired. */
  public ProcessObservation history() {
    try {
      return ProcessObservation.newBuilder()
          .setFollowsCrash(disk.exists(filesIn(dir).resolve(RUNNING)))
          .setRepairedUnixMs(repair().lastRepairMillis())
          .build();
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /**
   * Records whether the member runs. Only {@link #history} depends on this marker file, so it isn't flushed, and a full disk is
   * no error.
   */
  public void markRunning(boolean isRunning) {
    Path mark = filesIn(dir).resolve(RUNNING);
    try {
      if (isRunning) {
        disk.open(mark, Disk.Access.TRUNCATE).close();
      } else {
        disk.deleteAll(mark);
      }
    } catch (IOException e) {
      log.debug("can't update {}: {}", mark, e.toString());
    }
  }

  private DirectoryRepair repair() {
    return new DirectoryRepair(disk, filesIn(dir));
  }

  public Path path() {
    return dir;
  }

  /** Returns the directory of the Raft log, which may be outside the data directory. */
  public Path log() {
    return logLocation.path();
  }

  /** Returns the directory of a stopped member's Raft log. */
  public static Path findLog(Disk disk, Path dir) throws IOException {
    return LogLocation.recorded(disk, filesIn(dir)).orElse(filesIn(dir).resolve("log"));
  }

  /**
   * Like {@link #findLog}, but prefers the given {@code --wal-dir}, and verifies the log's id. Writes nothing.
   *
   * @throws StartupException if the directory contains no log, or that of another member
   */
  public static Path requireLog(Disk disk, Path dir, Optional<Path> walDir) throws IOException {
    Path parent = walDir.isPresent() ? walDir.get() : findLog(disk, dir).resolveSibling("");
    LogLocation location = LogLocation.of(disk, filesIn(dir), Optional.of(parent));
    if (!FileLogAudit.isLog(disk, location.path())) {
      throw new StartupException(
          "the Raft log of this member isn't in "
              + location.path()
              + ". Mount its disk, or name its location with --wal-dir");
    }
    location.verify();
    requireSupportedStore(disk, location.path());
    if (walDir.isEmpty()) {
      location.rejectLogOfOriginal();
    }
    return location.path();
  }

  /**
   * Prevents starts of a stopped member until the result is closed. Writes nothing, so the disk may be read-only. Must not be
   * called in the process of a running member, because closing any channel of a file releases the process's locks on it.
   *
   * @throws StartupException if the member is running
   */
  public static Closeable lockForReading(Path dir) throws IOException {
    Path file = filesIn(dir).resolve(LOCK);
    if (Files.notExists(file)) {
      return () -> {};
    }
    FileChannel channel = FileChannel.open(file);
    if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
      channel.close();
      throw new StartupException(
          "the member in "
              + dir
              + " is running. Stop it first, or use 'balsactl snapshot save' if it serves clients");
    }
    return channel;
  }

  /**
   * Records the location of the Raft log, which must exist. Later starts with another {@code --wal-dir} are refused.
   */
  public void recordLogLocation() {
    try {
      logLocation.record();
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  /** Empties the directory with {@link DirectoryRepair#clear}, but keeps the identity. Durable and idempotent. */
  public void clear() throws IOException {
    logLocation.forget(); // First, because a recorded log that is missing prevents the next start.
    Path outvoted = filesIn(dir).resolve(OUTVOTED);
    repair().clear(log(), List.of(state(), snapshots()), disk.exists(outvoted));
    disk.deleteAll(outvoted);
    disk.force(filesIn(dir));
  }

  /** Returns the folders that a {@link Replacement} has set aside, and that the operator hasn't deleted yet. */
  List<Path> formerData() {
    try {
      return Replacement.listFormer(disk, dir);
    } catch (IOException e) {
      log.warn("can't look for data that a restore has kept in {}: {}", dir, e.toString());
      return List.of();
    }
  }

  /** Returns the folders that {@link #clear} has kept, and that the operator hasn't deleted yet. */
  List<Path> keptData() {
    try {
      return repair().listKept(List.of(log(), state(), snapshots()));
    } catch (IOException e) {
      log.warn("can't look for data that a repair has kept in {}: {}", dir, e.toString());
      return List.of();
    }
  }

  /** Empties the directory of a removed member, and gives it a new identity. A crash in between leaves it marked as removed. */
  public void reuseFor(MemberIdentity successor) {
    try {
      disk.replace(filesIn(dir), REMOVED, new byte[0]);
      clear();
      forgetDamage();
      forgetMembers();
      changeIdentity(successor);
      disk.deleteAll(filesIn(dir).resolve(REMOVED));
      disk.force(filesIn(dir));
    } catch (IOException e) {
      throw unusable(dir, e);
    }
  }

  public Path state() {
    return filesIn(dir).resolve("state");
  }

  public Path snapshots() {
    return filesIn(dir).resolve("snapshots");
  }

  /** Releases the lock. Idempotent. */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException("can't unlock " + dir, e);
    }
  }
}
