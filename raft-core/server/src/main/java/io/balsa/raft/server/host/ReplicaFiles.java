package io.balsa.raft.server.host;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.server.host.MarkerFiles.Flag;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A server's files outside of its log and snapshot stores: the marker files of the replicas, and the directories of the state
 * machines. Blocks; calls for the same group must not overlap, except for those of the {@link OutvotingMonitor}.
 */
final class ReplicaFiles {
  /*
   *   log/, snapshots/   the stores
   *   state/ID/          the directory of a state machine
   *   groups/ID          contains the name of a group, whose replica runs even while the metadata is unavailable
   *   deleted/ID         the same for a deleted group, whose data is kept for a while, and during a restore
   *   ID.diverged        one of these two files, renamed because a full disk had no room for diverged/ID
   *   ID.outvoted        the same for the damaged/ID of an outvoted replica. The metadata group has no file to rename
   *   damaged/ID         describes the damage of a replica, which must not run again
   *   diverged/ID        describes how a replica differs from its group
   *   kind               whether the replicas are those of a data host or of a witness
   *   superseded/        see FormerFolders
   *   imports/           the scratch directories of Imports
   *   probe/             the scratch directory of Machines
   *
   * HostDirectory, DirectoryRepair and DirectoryLocation describe the other files.
   */
  static final String STATE = "state";
  private static final String RUNNING = "groups";
  private static final String DELETED = "deleted";
  private static final String DAMAGED = "damaged";
  private static final String DIVERGED = "diverged";
  private static final String KIND = "kind";
  private static final Duration SHORTAGE_PAUSE = Duration.ofMillis(250);
  private static final int LOCK_STRIPES = 64;
  private static final String ID = "\\d{1,18}";

  /** Begins the file {@code damaged/ID} of a replica that has committed entries which its group has lost. */
  private static final String OUTVOTED = "outvoted: ";

  /** Replaces the description of an outvoted replica if only its flag has survived a restart. */
  private static final String LOST_OUTVOTING =
      OUTVOTED + "a majority continues without some of its commands";

  private final Disk disk;
  private final Path root;
  private final RaftRuntime.Lane lane;

  /** Striped locks that keep the {@link OutvotingMonitor} and other threads from changing a group's marker files at the same time. */
  private final List<Object> locks = Stream.generate(Object::new).limit(LOCK_STRIPES).toList();

  /** The names of the groups whose replicas run, and of the deleted ones that are still stored. Live views, by group id. */
  final SortedMap<Long, String> running;

  final SortedMap<Long, String> deleted;

  private final MarkerFiles runningMarks;
  private final MarkerFiles deletedMarks;
  private final MarkerFiles damagedMarks;
  private final MarkerFiles divergedMarks;
  final SupersededReplicas superseded;

  /** The descriptions of divergence that still have to be stored, by group id. Used only on the lane. */
  private final Map<Long, Unwritten> unwrittenFindings = new HashMap<>();

  /** The descriptions of outvoted replicas that still have to be stored in {@code damaged/}, by group id. */
  private final Map<Long, String> unwrittenOutvotings = new ConcurrentSkipListMap<>();

  private record Unwritten(Optional<Finding> finding, CompletableFuture<Void> stopped) {}

  private interface Step<T> {
    T run() throws IOException;
  }

  ReplicaFiles(ServerContext server, RaftRuntime.Lane lane, Predicate<GroupRecord> isHealthy) {
    this.lane = lane;
    this.disk = server.settings().disk();
    this.root = server.settings().directory();
    this.superseded = onDisk(() -> SupersededReplicas.open(server, lane, isHealthy));
    this.runningMarks = onDisk(() -> marks(disk, root, RUNNING));
    this.deletedMarks = onDisk(() -> marks(disk, root, DELETED));
    this.damagedMarks = onDisk(() -> marks(disk, root, DAMAGED));
    this.divergedMarks = onDisk(() -> marks(disk, root, DIVERGED));
    this.running = runningMarks.contents();
    this.deleted = deletedMarks.contents();
    running.keySet().forEach(deletedMarks::remove); // A crash can leave both.
    for (MarkerFiles marks : List.of(runningMarks, deletedMarks)) {
      for (long group : marks.flagged(Flag.OUTVOTED)) {
        unwrittenOutvotings.put(
            group, damage(group).filter(ReplicaFiles::describesOutvoting).orElse(LOST_OUTVOTING));
      }
    }
    String kind = server.settings().isWitness() ? "witness" : "data host";
    String stored = onDisk(() -> storedKind(kind));
    // Refuses to switch between data host and witness. A witness that its groups take for a data
    // host would acknowledge commands, and discard them.
    if (!stored.equals(kind)) {
      throw new InvalidConfigException(
          "%s belongs to a %s, which can't become a %s. Start %s as before, or remove it and add it with an empty directory"
              .formatted(root, stored, kind, server.name()));
    }
  }

  /**
   * Returns whether the directory belongs to a witness or to a data host. A directory without replicas first stores the
   * configured kind.
   */
  private String storedKind(String configured) throws IOException {
    if (running.isEmpty() && deleted.isEmpty()) {
      disk.replace(root, KIND, Bytes.utf8(configured).toByteArray());
    }
    return Bytes.wrap(disk.read(root.resolve(KIND))).toUtf8();
  }

  static SortedMap<Long, String> listRunning(Disk disk, Path root) throws IOException {
    return new TreeMap<>(marks(disk, root, RUNNING).contents());
  }

  /**
   * Returns whether the other hosts may lack commands of this directory, although all running groups have confirmed its repair.
   * They do if they have outvoted a replica's history, or if a recovery was replacing a replica. And no leader confirms for a group
   * that is deleted or has lost its marker file.
   */
  static boolean mayHaveOnlyCopy(Disk disk, Path root) throws IOException {
    return marks(disk, root, DAMAGED).contents().values().stream()
            .anyMatch(ReplicaFiles::describesOutvoting)
        || !marks(disk, root, RUNNING).flagged(Flag.OUTVOTED).isEmpty()
        || !new FormerFolders(disk, root).listUnfinished().isEmpty()
        || hasUnlisted(disk, root);
  }

  private static boolean describesOutvoting(String damage) {
    return damage.startsWith(OUTVOTED);
  }

  /** Returns whether there is data of a group that {@link #listRunning} omits. Each replica with data has a directory for its state. */
  private static boolean hasUnlisted(Disk disk, Path root) throws IOException {
    List<String> running = listRunning(disk, root).keySet().stream().map(String::valueOf).toList();
    return !marks(disk, root, DELETED).contents().isEmpty()
        || (disk.exists(root.resolve(STATE))
            && disk.list(root.resolve(STATE)).stream()
                .anyMatch(name ->
                    (name.matches(ID) || name.startsWith(FormerFolders.STATE_PREFIX))
                        && !running.contains(name)));
  }

  /** Deletes the marker files of all replicas. No host may be using the directory. */
  static void deleteMarks(Disk disk, Path root) throws IOException {
    disk.deleteAll(root.resolve(RUNNING));
    disk.deleteAll(root.resolve(DELETED));
    disk.deleteAll(root.resolve(DAMAGED));
    disk.deleteAll(root.resolve(DIVERGED));
    disk.force(root);
  }

  private static MarkerFiles marks(Disk disk, Path root, String directory) throws IOException {
    return new MarkerFiles(disk, root.resolve(directory));
  }

  /**
   * Returns whether the group has a marker file as a running or deleted replica. Reliable only while the group has no background
   * task.
   */
  boolean isStored(long group) {
    return running.containsKey(group) || deleted.containsKey(group);
  }

  void markRunning(long group, String name) {
    moveMark(group, name, deletedMarks, runningMarks);
  }

  void markDeleted(long group, String name) {
    moveMark(group, name, runningMarks, deletedMarks);
  }

  /** Replaces a replica's marker file. Its flags are deleted with it, so first stores what they stand for. */
  private void moveMark(long group, String name, MarkerFiles from, MarkerFiles to) {
    synchronized (lockOf(group)) {
      if (from.hasFlag(group, Flag.OUTVOTED)) {
        storeOutvoting(group);
      }
      if (from.hasFlag(group, Flag.DIVERGED)) {
        storeDivergence(group, divergence(group));
      }
      to.putIfAbsent(group, name);
      from.remove(group);
    }
  }

  private Object lockOf(long group) {
    return locks.get(Math.floorMod(group, LOCK_STRIPES));
  }

  /** Records a replica's damage in a marker file, because a restart may not find it again: a rolled-back replica looks intact. */
  void markDamaged(long group, String damage) {
    synchronized (lockOf(group)) {
      storeOutvoting(group); // An outvoted replica must not count as merely damaged after a crash.
      damagedMarks.putIfAbsent(group, damage);
    }
  }

  /**
   * Remembers if a replica has stopped because it was outvoted, until {@link #storeOutvoting} succeeds. Doesn't use the disk.
   *
   * @param damage returns the damage of the group's open replica. Called under the lock, so that the replica isn't deleted meanwhile
   */
  void rememberIfOutvoted(long group, Supplier<Optional<DataCorruptionException>> damage) {
    synchronized (lockOf(group)) {
      damage
          .get()
          .filter(found -> found instanceof DataCorruptionException.Outvoted && !isOutvoted(group))
          .ifPresent(found -> unwrittenOutvotings.put(group, OUTVOTED + found.getMessage()));
    }
  }

  /** Calls {@link #storeOutvoting} for all groups. Tries all before it throws, so that each gets its flag on a full disk. */
  void storeOutvotings() {
    StorageException failure = null;
    for (long group : unwrittenOutvotings.keySet()) {
      try {
        storeOutvoting(group);
      } catch (StorageException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Marks the replica as outvoted, if that is known but not stored yet. */
  void storeOutvoting(long group) {
    synchronized (lockOf(group)) {
      String description = unwrittenOutvotings.get(group);
      if (description != null) {
        markOrFlag(group, Flag.OUTVOTED, () -> damagedMarks.put(group, description));
        unwrittenOutvotings.remove(group);
      }
    }
  }

  /** Returns whether the replica was outvoted, so that it may have the only copy of some commands. */
  boolean isOutvoted(long group) {
    return damage(group).filter(ReplicaFiles::describesOutvoting).isPresent();
  }

  private Optional<String> damage(long group) {
    return Optional.ofNullable(unwrittenOutvotings.get(group))
        .or(() -> Optional.ofNullable(damagedMarks.contents().get(group)));
  }

  /** Returns how the replica has diverged, if that is stored. */
  Optional<Finding> divergence(long group) {
    return Optional.ofNullable(divergedMarks.contents().get(group))
        .or(() -> Optional.of("").filter(_ -> marksOf(group).hasFlag(group, Flag.DIVERGED)))
        .map(Finding::ofMarkerFile);
  }

  /**
   * Stores the description of a replica's divergence in the background, or deletes it if it is empty. Does nothing once the
   * replica has stopped, because a new replica may have replaced it. Thread-safe.
   */
  void markDivergedSoon(long group, Optional<Finding> finding, CompletableFuture<Void> stopped) {
    lane.execute(() -> {
      if (!stopped.isDone()) {
        unwrittenFindings.put(group, new Unwritten(finding, stopped));
        writeFinding(group);
      }
    });
  }

  /** Writes the group's latest finding. Retries while the disk is full, because the replica reports each finding only once. */
  private void writeFinding(long group) {
    Unwritten finding = unwrittenFindings.remove(group);
    if (finding == null || finding.stopped.isDone()) {
      return;
    }
    try {
      storeDivergence(group, finding.finding);
    } catch (StorageException e) {
      if (!StorageException.isShortage(e)) {
        throw e;
      }
      unwrittenFindings.put(group, finding);
      lane.schedule(SHORTAGE_PAUSE, () -> writeFinding(group));
    }
  }

  /** Stores a finding, or deletes it if it is empty. */
  private void storeDivergence(long group, Optional<Finding> finding) {
    synchronized (lockOf(group)) {
      if (finding.isEmpty()) {
        divergedMarks.remove(group);
        marksOf(group).setFlag(group, Flag.DIVERGED, false);
      } else {
        markOrFlag(group, Flag.DIVERGED, () -> divergedMarks.put(group, finding.get().text()));
      }
    }
  }

  /** Writes a marker file. If the disk is full, sets the flag before it throws, so that the fact survives a crash. */
  private void markOrFlag(long group, Flag flag, Runnable write) {
    try {
      write.run();
    } catch (StorageException e) {
      if (StorageException.isShortage(e)) {
        marksOf(group).setFlag(group, flag, true);
      }
      throw e;
    }
    marksOf(group).setFlag(group, flag, false);
  }

  /** Returns the directory with the file that carries a replica's flags. */
  private MarkerFiles marksOf(long group) {
    return runningMarks.contains(group) ? runningMarks : deletedMarks;
  }

  void requireUndamaged(long group) {
    Optional<String> damage = damage(group);
    if (damage.isPresent()) {
      throw new DataCorruptionException(
          "%s. To accept its state, delete %s and restart the host"
              .formatted(damage.get(), damagedMarks.path(group)));
    }
  }

  /** Deletes a replica's state, and then its marker files. In this order, a crash leaves no state without a marker. */
  void forget(long group) {
    deleteState(group);
    runningMarks.remove(group);
    deletedMarks.remove(group);
  }

  /** Returns the directory of a state machine, and creates it if necessary. */
  Path state(long group) {
    Path directory = root.resolve(STATE).resolve(Long.toString(group));
    return onDisk(() -> {
      disk.createDirectory(root.resolve(STATE), Long.toString(group));
      return directory;
    });
  }

  void deleteState(long group) {
    Path state = root.resolve(STATE).resolve(Long.toString(group));
    delete(
        onDisk(() -> {
          superseded.finish(GroupId.of(group), state);
          return state;
        }));
    storeDivergence(group, Optional.empty());
    synchronized (lockOf(group)) {
      marksOf(group).setFlag(group, Flag.OUTVOTED, false);
      damagedMarks.remove(group);
      unwrittenOutvotings.remove(group);
    }
  }

  Reason reasonToKeep(long group) {
    if (isOutvoted(group)) {
      return Reason.OUTVOTED;
    }
    return damagedMarks.contains(group) ? Reason.DAMAGED : Reason.RECOVERY;
  }

  String nameOf(long group) {
    return group == Metadata.GROUP
        ? Metadata.NAME
        : running.getOrDefault(group, deleted.getOrDefault(group, ""));
  }

  private void delete(Path path) {
    var _ =
        onDisk(() -> {
          disk.deleteAll(path);
          disk.force(Objects.requireNonNull(path.getParent()));
          return path;
        });
  }

  private <T> T onDisk(Step<T> step) {
    try {
      return step.run();
    } catch (IOException e) {
      throw new StorageException("can't use " + root + ": " + e, e);
    }
  }
}
