package io.balsa.raft.server.host;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the replicas that a recovery, a repair or a doubtful snapshot has replaced, because they may have the only copy of lost
 * commands. Each becomes a directory with {@code log}, {@code snapshots} and {@code state}. Most copies are deleted after the
 * retention, but only an operator deletes that of an outvoted replica (decision 85). Calls for the same group must not overlap.
 */
final class SupersededReplicas {
  private static final Logger log = LoggerFactory.getLogger(SupersededReplicas.class);
  private static final int CHUNK_BYTES = 1 << 20;

  /**
   * The limit for all copies of {@link #keepUncompared} together. They also occur with correct code, so they must neither delay a
   * catch-up nor fill the disk.
   */
  private static final long UNCOMPARED_BYTES_MAX = 64L << 20;

  private static final String DIRECTORY = "superseded";

  /** Why a replica was replaced. The name of its copy consists of the group, the cause's infix and the time. */
  enum Cause {
    RECOVERY("-"),
    /** The group has all the replica's commands. Only such a copy may be deleted before the end of its retention. */
    DAMAGE("-damaged-"),
    /** A majority continues without some of the replica's commands. */
    OUTVOTED("-outvoted-"),
    /** A crash has interrupted the copy, and the record of its cause is lost. The replica may have been outvoted. */
    UNKNOWN("-unfinished-");

    private final String infix;

    Cause(String infix) {
      this.infix = infix;
    }
  }

  /**
   * If the state machines have a volume of their own, a copy's state stays on that volume, in a directory named by this prefix
   * and the copy's name.
   */
  static final String STATE_PREFIX = "superseded-";

  private final ServerContext server;
  private final RaftRuntime.Lane lane;
  private final Disk disk;
  private final Path root;
  private final Path states;
  private final Predicate<GroupRecord> isHealthy;
  private final AtomicLong uncomparedBytes = new AtomicLong();

  private SupersededReplicas(
      ServerContext server, RaftRuntime.Lane lane, Predicate<GroupRecord> isHealthy) {
    this.server = server;
    this.lane = lane;
    this.isHealthy = isHealthy;
    this.disk = server.settings().disk();
    this.root = server.settings().directory().resolve(DIRECTORY);
    this.states = server.settings().directory().resolve(ReplicaFiles.STATE);
  }

  /**
   * Starts the retention of the existing copies again, so that a wrong wall clock can't shorten it. Warns of the copies that await
   * the operator.
   */
  static SupersededReplicas open(
      ServerContext server, RaftRuntime.Lane lane, Predicate<GroupRecord> isHealthy)
      throws IOException {
    SupersededReplicas copies = new SupersededReplicas(server, lane, isHealthy);
    copies.disk.createDirectories(copies.root);
    copies.disk.createDirectories(copies.states);
    Stream<String> ofStates =
        copies.disk.list(copies.states).stream()
            .filter(name -> name.startsWith(STATE_PREFIX))
            .map(name -> name.substring(STATE_PREFIX.length()));
    copies.retain(
        Stream.concat(copies.disk.list(copies.root).stream(), ofStates)
            .distinct()
            .filter(name -> !isUnfinished(name)) // Its replica will finish or abandon it.
            .map(copies.root::resolve)
            .toList());
    return copies;
  }

  /** Copies the log and the snapshot of a closed replica, as far as they are readable. {@link #finish} must follow its deletion from the stores. */
  void begin(GroupId group, LogStore store, SnapshotStore snapshots) {
    Path copy = unfinished(group);
    try {
      disk.deleteAll(copy);
      try (LogStore target = FileLogStore.on(disk, copy.resolve("log"), CHUNK_BYTES)) {
        copyLog(group, store, target);
      } catch (DataCorruptionException e) {
        log.warn(
            "{}: keeps only a part of the log of {}: {}", server.name(), group, e.getMessage());
      }
      try (SnapshotStore target = FileSnapshotStore.on(disk, copy.resolve("snapshots"))) {
        copySnapshot(group, snapshots, target);
      } catch (IOException | StorageException e) {
        if (DataCorruptionException.findIn(e).isEmpty()) {
          throw e;
        }
        log.warn("{}: keeps no snapshot of {}: {}", server.name(), group, e.getMessage());
      }
    } catch (IOException | StorageException e) {
      abandon(group);
      throw new StorageException("can't write " + copy + ": " + e, e);
    }
  }

  /**
   * Keeps a copy of a state that is being replaced by a snapshot from a less trusted replica, such as a restarted one. A failure
   * is only logged, because the quorum may need this replica.
   */
  void keepUncompared(GroupId group, String name, SnapshotMeta meta, Supplier<Snapshot> state) {
    Path copy = root.resolve(group + "-uncompared.tmp");
    AtomicLong bytes = new AtomicLong();
    Path finished = root.resolve(group + "-uncompared-" + server.runtime().currentTimeMillis());
    String outcome = "stays in " + finished + " for " + server.settings().retention();
    try {
      disk.deleteAll(copy);
      try (Snapshot captured = state.get();
          SnapshotStore snapshots = FileSnapshotStore.on(disk, copy.resolve("snapshots"));
          LogStore entries = FileLogStore.on(disk, copy.resolve("log"), CHUNK_BYTES)) {
        storeWithinLimit(captured, snapshots.create(group, meta), bytes);
        OfflineLog.bootstrap(entries, group, meta.last(), meta.membership().membership());
      }
      disk.rename(copy, finished);
      deleteLater(finished);
      disk.force(root);
      lane.schedule(server.settings().retention(), () -> uncomparedBytes.addAndGet(-bytes.get()));
    } catch (IOException | RuntimeException e) {
      deleteQuietly(copy);
      uncomparedBytes.addAndGet(-bytes.get());
      outcome = "can't be kept: " + e;
    }
    log.warn(
        "{}: a snapshot from a restarted replica replaces its state of {}, which is too old for a comparison."
            + " This is harmless unless a release has changed a command, or the code isn't deterministic. The state at entry {} {}",
        server.name(),
        name,
        meta.index(),
        outcome);
  }

  /**
   * Writes the snapshot, and fails once all such copies together exceed {@link #UNCOMPARED_BYTES_MAX}.
   *
   * @param bytes counts what this call adds to {@link #uncomparedBytes}
   */
  private void storeWithinLimit(Snapshot state, SnapshotStore.Writer writer, AtomicLong bytes)
      throws IOException {
    try (writer) {
      SnapshotParts.split(
          state,
          CHUNK_BYTES,
          part -> {
            bytes.addAndGet(part.size());
            if (uncomparedBytes.addAndGet(part.size()) > UNCOMPARED_BYTES_MAX) {
              throw new IOException(
                  "such copies may take " + (UNCOMPARED_BYTES_MAX >> 20) + " MiB in all");
            }
            writer.write(part);
          });
      writer.commit();
    }
  }

  /** Deletes what {@link #begin} has written for a replica that is still in the stores. */
  void abandon(GroupId group) {
    deleteQuietly(unfinished(group));
  }

  /**
   * Gives the copies that a crash has interrupted a final name, when the host's log is repaired. Only that log knew whether a
   * replica was already deleted, so the next start would {@link #abandon} what may be its only copy.
   *
   * @param directory the directory of the host, which must not be running
   */
  static void keepUnfinished(Disk disk, Path directory, long nowMillis) throws IOException {
    Path root = directory.resolve(DIRECTORY);
    for (String name : listUnfinished(disk, directory)) {
      disk.rename(
          root.resolve(name), root.resolve(name.replace(".tmp", Cause.UNKNOWN.infix + nowMillis)));
    }
    if (disk.exists(root)) {
      disk.force(root);
    }
  }

  /** Returns the names of the copies that have begun, but aren't finished. Their states may still be in the host's {@code state}. */
  static List<String> listUnfinished(Disk disk, Path directory) throws IOException {
    Path root = directory.resolve(DIRECTORY);
    return disk.exists(root)
        ? disk.list(root).stream().filter(SupersededReplicas::isUnfinished).toList()
        : List.of();
  }

  private static boolean isUnfinished(String name) {
    return name.matches("g\\d+\\.tmp");
  }

  private void deleteQuietly(Path copy) {
    try {
      if (disk.exists(copy)) {
        disk.deleteAll(copy);
        disk.force(root);
      }
    } catch (IOException e) {
      log.warn("{}: can't delete {}", server.name(), copy, e);
    }
  }

  /**
   * Completes the copy that {@link #begin} has started, if any, by moving the state machine's directory into it. This also works
   * after a crash.
   */
  void finish(GroupId group, Path state, Cause cause) throws IOException {
    Path copy = unfinished(group);
    if (!disk.exists(copy)) {
      return;
    }
    Path finished = root.resolve(group + cause.infix + server.runtime().currentTimeMillis());
    if (!disk.exists(copy.resolve("state"))) {
      disk.createDirectories(state);
      try {
        disk.rename(state, copy.resolve("state"));
        disk.force(copy);
      } catch (AtomicMoveNotSupportedException e) {
        disk.rename(state, separateState(finished));
        disk.force(states);
      }
    }
    disk.rename(copy, finished);
    disk.force(root);
    if (!awaitsOperator(finished)) {
      log.warn(
          "{}: keeps its former replica of {} in {} for {}",
          server.name(),
          group,
          finished,
          server.settings().retention());
    }
    retain(List.of(finished));
  }

  /** Returns whether a copy may have commands that its group has lost without an operator's consent. */
  private static boolean awaitsOperator(Path copy) {
    String name = String.valueOf(copy.getFileName());
    return name.contains(Cause.OUTVOTED.infix) || name.contains(Cause.UNKNOWN.infix);
  }

  /** Schedules the deletion of the copies that expire, and asks the operator to decide about the others. */
  private void retain(List<Path> copies) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Path copy : copies) {
      if (!awaitsOperator(copy)) {
        deleteLater(copy);
      } else if (disk.exists(separateState(copy))) {
        kept.addAll(List.of(copy, separateState(copy)));
      } else {
        kept.add(copy);
      }
    }
    warnOfKeptData(server.settings().self(), kept, "docs/library/former-replica.md");
  }

  /**
   * Logs the warning about folders that only an operator deletes, unless there are none.
   *
   * @param guide where the operator can read about these folders
   */
  static void warnOfKeptData(NodeId host, List<Path> folders, String guide) {
    if (!folders.isEmpty()) {
      log.warn(
          "{}: a repair has kept former data in {}, which may be the only copy of some commands. Delete these folders if the"
              + " cluster has all your data. See {}",
          host,
          folders,
          guide);
    }
  }

  /**
   * Deletes all copies of a group's damaged replicas except the latest. With the copy of the next repair, a failing disk then keeps two
   * for each group, as it does for its log.
   */
  void keepOnlyLatest(GroupId group) {
    List<Long> times = timesOf(group, Cause.DAMAGE);
    try {
      for (int i = 0; i < times.size() - 1; i++) {
        delete(root.resolve(group + Cause.DAMAGE.infix + times.get(i)));
      }
    } catch (IOException e) {
      throw new StorageException("can't use " + root + ": " + e, e);
    }
  }

  /** Returns when the repairs of a group were finished, in milliseconds since 1970 and in rising order. */
  List<Long> timesOf(GroupId group) {
    return Stream.of(Cause.DAMAGE, Cause.OUTVOTED)
        .flatMap(cause -> timesOf(group, cause).stream())
        .sorted()
        .toList();
  }

  private List<Long> timesOf(GroupId group, Cause cause) {
    try {
      return disk.list(root).stream()
          .filter(name -> name.matches(group + cause.infix + "\\d{1,18}"))
          .map(name -> Long.valueOf(name.substring(name.lastIndexOf('-') + 1)))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new StorageException("can't list " + root + ": " + e, e);
    }
  }

  private Path separateState(Path copy) {
    return states.resolve(STATE_PREFIX + copy.getFileName());
  }

  private void delete(Path copy) throws IOException {
    disk.deleteAll(separateState(copy));
    disk.deleteAll(copy);
  }

  private Path unfinished(GroupId group) {
    return root.resolve(group + ".tmp");
  }

  private static void copyLog(GroupId group, LogStore source, LogStore target) {
    RestoredState stored = source.open(group);
    var _ = target.open(group);
    long batch = 1;
    target.persist(
        List.of(
            new PersistBatch(
                group,
                batch,
                Optional.of(stored.hardState()),
                Optional.of(stored.base()),
                List.of())));
    for (long next = stored.base().index() + 1; next <= stored.lastIndex(); ) {
      List<Entry> entries = source.read(group, next, stored.lastIndex() + 1, CHUNK_BYTES);
      target.persist(
          List.of(new PersistBatch(group, ++batch, Optional.empty(), Optional.empty(), entries)));
      next += entries.size();
    }
  }

  private static void copySnapshot(GroupId group, SnapshotStore source, SnapshotStore target)
      throws IOException {
    SnapshotMeta meta = source.latest(group).orElse(null);
    if (meta == null) {
      return;
    }
    try (InputStream in = source.open(group, meta);
        SnapshotStore.Writer out = target.create(group, meta)) {
      for (byte[] chunk; (chunk = in.readNBytes(CHUNK_BYTES)).length > 0; ) {
        out.write(Bytes.wrap(chunk));
      }
      out.commit();
    }
  }

  private static boolean isCopyOf(GroupRecord group, Path copy) {
    return String.valueOf(copy.getFileName()).matches(GroupId.of(group.getId()) + "-.*");
  }

  /**
   * Deletes a copy after the retention. If its group isn't healthy then, the retention begins again, because the copy may hold
   * the only remaining data.
   */
  private void deleteLater(Path copy) {
    lane.schedule(
        server.settings().retention(),
        () -> {
          try {
            if (server.metadata().state().groups().values().stream()
                .anyMatch(group -> isCopyOf(group, copy) && isHealthy.test(group))) {
              delete(copy);
            } else {
              deleteLater(copy);
            }
          } catch (IOException e) {
            log.warn("{}: can't delete {}", server.name(), copy, e);
          }
        });
  }
}
