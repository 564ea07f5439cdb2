package io.balsa.raft.server.host;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.DivergenceChecks;
import io.balsa.raft.server.host.SupersededReplicas.Cause;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;

/**
 * A server's files outside of its log and snapshot stores: the marker files of the replicas, and the directories of the state
 * machines. Blocks; calls for the same group must not overlap.
 */
final class ReplicaFiles {
  /*
   *   log/, snapshots/   the stores
   *   state/ID/          the directory of a state machine
   *   groups/ID          contains the name of a group, whose replica runs even while the metadata is unavailable
   *   groups/ID.diverged the same file, renamed because a full disk had no room for diverged/ID
   *   deleted/ID         the same for a deleted group, whose data is kept for a while, and during a restore
   *   damaged/ID         describes the damage of a replica, which must not run again
   *   diverged/ID        describes how a replica differs from its group
   *   kind               whether the replicas are those of a data host or of a witness
   *   superseded/        see SupersededReplicas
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
  private static final String FLAG = ".diverged";
  private static final String KIND = "kind";
  private static final Duration SHORTAGE_PAUSE = Duration.ofMillis(250);
  private static final String ID = "\\d{1,18}";

  /** Begins the file {@code damaged/ID} of a replica that has committed entries which its group has lost. */
  private static final String OUTVOTED = "outvoted: ";

  private final Disk disk;
  private final Path root;
  private final RaftRuntime.Lane lane;

  /** This map and the next three cache the contents of the marker files, by group id. */
  final SortedMap<Long, String> running;

  final SortedMap<Long, String> deleted;

  private final SortedMap<Long, String> damaged;
  private final SortedMap<Long, String> diverged;
  final SupersededReplicas superseded;

  /** The descriptions of divergence that still have to be stored, by group id. Used only on the lane. */
  private final Map<Long, Finding> unwrittenFindings = new HashMap<>();

  /** The groups whose file in {@code groups/} has the suffix {@link #FLAG}. */
  private final Set<Long> flagged = new ConcurrentSkipListSet<>();

  private record Finding(String text, CompletableFuture<Void> stopped) {}

  private interface Step<T> {
    T run() throws IOException;
  }

  ReplicaFiles(ServerContext server, RaftRuntime.Lane lane, Predicate<GroupRecord> isHealthy) {
    this.lane = lane;
    this.disk = server.settings().disk();
    this.root = server.settings().directory();
    this.superseded = onDisk(() -> SupersededReplicas.open(server, lane, isHealthy));
    this.running = onDisk(() -> list(disk, root.resolve(RUNNING), flagged));
    this.deleted = onDisk(() -> list(disk, root.resolve(DELETED)));
    this.damaged = onDisk(() -> list(disk, root.resolve(DAMAGED)));
    this.diverged = onDisk(() -> list(disk, root.resolve(DIVERGED)));
    running.keySet().forEach(group -> unmark(DELETED, deleted, group)); // A crash can leave both.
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
    return list(disk, root.resolve(RUNNING));
  }

  /**
   * Returns whether the other hosts may lack commands of this directory, although all running groups have confirmed its repair.
   * They do if they have outvoted a replica's history, or if a recovery was replacing a replica. And no leader confirms for a group
   * that is deleted or has lost its marker file.
   */
  static boolean mayHaveOnlyCopy(Disk disk, Path root) throws IOException {
    return list(disk, root.resolve(DAMAGED)).values().stream()
            .anyMatch(ReplicaFiles::describesOutvoting)
        || !SupersededReplicas.listUnfinished(disk, root).isEmpty()
        || hasUnlisted(disk, root);
  }

  private static boolean describesOutvoting(String damage) {
    return damage.startsWith(OUTVOTED);
  }

  /** Returns whether there is data of a group that {@link #listRunning} omits. Each replica with data has a directory for its state. */
  private static boolean hasUnlisted(Disk disk, Path root) throws IOException {
    List<String> running = listRunning(disk, root).keySet().stream().map(String::valueOf).toList();
    return !list(disk, root.resolve(DELETED)).isEmpty()
        || (disk.exists(root.resolve(STATE))
            && disk.list(root.resolve(STATE)).stream()
                .anyMatch(
                    name ->
                        (name.matches(ID) || name.startsWith(SupersededReplicas.STATE_PREFIX))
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

  private static SortedMap<Long, String> list(Disk disk, Path directory) throws IOException {
    return list(disk, directory, new HashSet<>());
  }

  /** @param flagged receives the ids of the files with the suffix {@link #FLAG} */
  private static SortedMap<Long, String> list(Disk disk, Path directory, Set<Long> flagged)
      throws IOException {
    disk.createDirectories(directory);
    SortedMap<Long, String> names = new ConcurrentSkipListMap<>();
    for (String file : disk.list(directory)) {
      String id = file.replace(FLAG, "");
      if (id.matches(ID)) {
        names.put(Long.parseLong(id), Bytes.wrap(disk.read(directory.resolve(file))).toUtf8());
        if (file.endsWith(FLAG)) {
          flagged.add(Long.parseLong(id));
        }
      }
    }
    return names;
  }

  /**
   * Returns whether the group has a marker file as a running or deleted replica. Reliable only while the group has no background
   * task.
   */
  boolean isStored(long group) {
    return running.containsKey(group) || deleted.containsKey(group);
  }

  void markRunning(long group, String name) {
    mark(RUNNING, running, group, name);
    unmark(DELETED, deleted, group);
  }

  void markDeleted(long group, String name) {
    if (flagged.contains(group)) {
      storeDivergence(group, divergence(group)); // The flag would be deleted with its file.
    }
    mark(DELETED, deleted, group, name);
    unmark(RUNNING, running, group);
  }

  /** Records a replica's damage in a marker file, because a restart may not find it again: a rolled-back replica looks intact. */
  void markDamaged(long group, String damage) {
    mark(DAMAGED, damaged, group, damage);
  }

  /** Like {@link #markDamaged(long, String)}, but also records whether the replica was outvoted. */
  void markDamaged(long group, DataCorruptionException damage) {
    String kind = damage instanceof DataCorruptionException.Outvoted ? OUTVOTED : "";
    markDamaged(group, kind + damage.getMessage());
  }

  /** Returns whether the replica is marked as outvoted, so that it may have the only copy of some commands. */
  boolean isOutvoted(long group) {
    return describesOutvoting(damaged.getOrDefault(group, ""));
  }

  /** Returns the stored description of how the replica has diverged, or "". */
  String divergence(long group) {
    return diverged.getOrDefault(
        group, flagged.contains(group) ? DivergenceChecks.LOST_FINDING : "");
  }

  /**
   * Stores the description of a replica's divergence in the background, or deletes it if it is empty. Does nothing once the
   * replica has stopped, because a new replica may have replaced it. Thread-safe.
   */
  void markDivergedSoon(long group, String finding, CompletableFuture<Void> stopped) {
    lane.execute(
        () -> {
          if (!stopped.isDone()) {
            unwrittenFindings.put(group, new Finding(finding, stopped));
            writeFinding(group);
          }
        });
  }

  /** Writes the group's latest finding. Retries while the disk is full, because the replica reports each finding only once. */
  private void writeFinding(long group) {
    Finding finding = unwrittenFindings.remove(group);
    if (finding == null || finding.stopped.isDone()) {
      return;
    }
    try {
      storeDivergence(group, finding.text);
    } catch (StorageException e) {
      if (!StorageException.isShortage(e)) {
        throw e;
      }
      unwrittenFindings.put(group, finding);
      lane.schedule(SHORTAGE_PAUSE, () -> writeFinding(group));
    }
  }

  /**
   * Stores a finding, or deletes it if it is empty. If the disk is full, flags the replica before it throws, so that the quarantine
   * survives a crash.
   */
  private void storeDivergence(long group, String finding) {
    if (finding.isEmpty()) {
      unmark(DIVERGED, diverged, group);
    } else {
      try {
        mark(DIVERGED, diverged, group, finding);
      } catch (StorageException e) {
        if (StorageException.isShortage(e)) {
          setFlag(group, true);
        }
        throw e;
      }
    }
    setFlag(group, false);
  }

  /** Renames the replica's file in {@code groups/}. Unlike a new file, a new name usually needs no free space. */
  private void setFlag(long group, boolean isSet) {
    if (flagged.contains(group) == isSet || !running.containsKey(group)) {
      return;
    }
    Path directory = root.resolve(RUNNING);
    Path plain = directory.resolve(Long.toString(group));
    Path withFlag = directory.resolve(group + FLAG);
    var unused =
        onDisk(
            () -> {
              if (isSet) {
                disk.rename(plain, withFlag);
                flagged.add(group);
              } else {
                disk.rename(withFlag, plain);
                flagged.remove(group);
              }
              disk.force(directory);
              return directory;
            });
  }

  void requireUndamaged(long group) {
    if (damaged.containsKey(group)) {
      throw new DataCorruptionException(
          damaged.get(group)
              + ". To accept its state, delete "
              + root.resolve(DAMAGED).resolve(Long.toString(group))
              + " and restart the host");
    }
  }

  /** Deletes a replica's state, and then its marker files. In this order, a crash leaves no state without a marker. */
  void forget(long group) {
    deleteState(group);
    unmark(RUNNING, running, group);
    unmark(DELETED, deleted, group);
  }

  /** Returns the directory of a state machine, and creates it if necessary. */
  Path state(long group) {
    Path directory = root.resolve(STATE).resolve(Long.toString(group));
    return onDisk(
        () -> {
          disk.createDirectory(root.resolve(STATE), Long.toString(group));
          return directory;
        });
  }

  void deleteState(long group) {
    Path state = root.resolve(STATE).resolve(Long.toString(group));
    delete(
        onDisk(
            () -> {
              superseded.finish(GroupId.of(group), state, causeOfReplacement(group));
              return state;
            }));
    storeDivergence(group, "");
    unmark(DAMAGED, damaged, group);
  }

  private Cause causeOfReplacement(long group) {
    if (isOutvoted(group)) {
      return Cause.OUTVOTED;
    }
    return damaged.containsKey(group) ? Cause.DAMAGE : Cause.RECOVERY;
  }

  private void mark(String directory, Map<Long, String> copy, long group, String name) {
    if (!copy.containsKey(group)) {
      copy.put(
          group,
          onDisk(
              () -> {
                disk.replace(
                    root.resolve(directory), Long.toString(group), Bytes.utf8(name).toByteArray());
                return name;
              }));
    }
  }

  private void unmark(String directory, Map<Long, String> copy, long group) {
    if (copy.containsKey(group)) {
      delete(root.resolve(directory).resolve(Long.toString(group)));
      copy.remove(group);
    }
  }

  private void delete(Path path) {
    var unused =
        onDisk(
            () -> {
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
