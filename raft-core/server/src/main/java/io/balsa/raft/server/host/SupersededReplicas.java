package io.balsa.raft.server.host;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.server.host.LogProof.Claim;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HistoryRecord;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the {@link FormerFolders} of a running host, and deletes those that expire (decision 85). Blocks, unless a method says
 * otherwise. Calls for the same group must not overlap.
 */
final class SupersededReplicas {
  private static final Logger log = LoggerFactory.getLogger(SupersededReplicas.class);
  private static final int CHUNK_BYTES = 1 << 20;

  /**
   * The limit for all copies of {@link #keepUncompared} together. They also occur with correct code, so they must neither delay a
   * catch-up nor fill the disk.
   */
  private static final long UNCOMPARED_BYTES_MAX = 64L << 20;

  private static final String UNCOMPARED_DRAFT = "-uncompared.tmp";

  /** How often the host looks for copies that an operator has deleted by hand. */
  private static final Duration RECHECK_PAUSE = Duration.ofMinutes(1);

  /** A file in the copy of a damaged replica, with its committed entries. The copy stays until its group is seen to have them. */
  private static final String UNPROVEN_HISTORY = "history";

  private static final Duration PROOF_PAUSE = Duration.ofSeconds(1);

  /** What the host knows about the groups. Called on the lane. */
  interface Groups {
    boolean isHealthy(GroupRecord group);

    /** Returns whether the group has these committed entries; empty while the host can't tell. */
    Optional<Boolean> has(GroupRecord group, History committed);
  }

  private record Copy(FormerFolder folder, FormerData data) {}

  private final ServerContext server;
  private final RaftRuntime.Lane lane;
  private final Disk disk;
  private final FormerFolders folders;
  private final Groups groups;
  private final AtomicLong uncomparedBytes = new AtomicLong();

  /** The finished copies, by name. */
  private final Map<String, Copy> copies = new ConcurrentSkipListMap<>();

  private SupersededReplicas(ServerContext server, RaftRuntime.Lane lane, Groups groups) {
    this.server = server;
    this.lane = lane;
    this.groups = groups;
    this.disk = server.settings().disk();
    this.folders = new FormerFolders(disk, server.settings().directory());
  }

  /**
   * Starts the retention of the existing copies again, so that a wrong wall clock can't shorten it. Warns of the copies that await
   * the operator.
   */
  static SupersededReplicas open(ServerContext server, RaftRuntime.Lane lane, Groups groups)
      throws IOException {
    SupersededReplicas opened = new SupersededReplicas(server, lane, groups);
    Path root = opened.folders.root();
    opened.disk.createDirectories(root);
    opened.disk.createDirectories(root.resolveSibling(Part.STATE.directory()));
    for (String name : opened.disk.list(root)) {
      if (name.endsWith(UNCOMPARED_DRAFT)) {
        opened.deleteQuietly(root.resolve(name));
      }
    }
    opened.retain(opened.folders.list());
    return opened;
  }

  /** Returns the finished copies, beginning with the oldest. Thread-safe; doesn't block. */
  List<FormerData> list() {
    return copies.values().stream()
        .map(Copy::data)
        .sorted(Comparator.comparing(FormerData::time))
        .toList();
  }

  /**
   * Stores the reason, and copies the log and the snapshot of a closed replica as far as they are readable. {@link #finish} must
   * follow its deletion from the stores.
   *
   * @param name the name of the group; "" if it is unknown
   */
  void begin(GroupId group, String name, Reason reason, LogStore store, SnapshotStore snapshots) {
    Path copy = folders.unfinished(group);
    try {
      folders.prepare(
          copy, FormerFolder.of(group, name, reason, server.runtime().currentTimeMillis()));
      try (LogStore target = FileLogStore.on(disk, copy.resolve("log"), CHUNK_BYTES)) {
        copyLog(group, store, target);
      } catch (DataCorruptionException e) {
        log.warn("{}: keeps only a part of the log of {}: {}", server.name(), name, e.getMessage());
      }
      try (SnapshotStore target = FileSnapshotStore.on(disk, copy.resolve("snapshots"))) {
        copySnapshot(group, snapshots, target);
      } catch (IOException | StorageException e) {
        if (DataCorruptionException.findIn(e).isEmpty()) {
          throw e;
        }
        log.warn("{}: keeps no snapshot of {}: {}", server.name(), name, e.getMessage());
      }
    } catch (IOException | StorageException e) {
      abandon(group);
      throw new StorageException("can't write " + copy + ": " + e, e);
    }
  }

  /** Keeps the copy that {@link #begin} has started from expiring, until its group is seen to have these entries. */
  void requireProof(GroupId group, History committed) {
    try {
      disk.replace(
          folders.unfinished(group), UNPROVEN_HISTORY, committed.toRecord().build().toByteArray());
    } catch (IOException e) {
      abandon(group);
      throw new StorageException("can't write " + folders.unfinished(group) + ": " + e, e);
    }
  }

  /** Lets a copy expire if its group has its history. Otherwise, the file stays, and the copy is left to the operator. */
  private void awaitProof(FormerFolder copy, GroupId group) {
    Path file = pathOf(copy).resolve(UNPROVEN_HISTORY);
    try {
      if (!disk.exists(file)) {
        return;
      }
      History committed = History.of(HistoryRecord.parseFrom(disk.read(file)));
      Optional<Boolean> isProved = has(group.value(), committed);
      if (isProved.equals(Optional.of(false))) {
        retain(List.of(folders.changeReason(copy, Reason.UNPROVEN)));
        return;
      } else if (isProved.isPresent()) {
        disk.delete(file);
        return;
      }
    } catch (IOException e) {
      log.debug("{}: can't use {}; retrying", server.name(), file, e);
    }
    lane.schedule(PROOF_PAUSE, () -> awaitProof(copy, group));
  }

  /**
   * Keeps a copy of a state that is being replaced by a snapshot from a less trusted replica, such as a restarted one. A failure
   * is only logged, because the quorum may need this replica.
   */
  void keepUncompared(GroupId group, String name, SnapshotMeta meta, Supplier<Snapshot> state) {
    Path copy = folders.root().resolve("g" + group.value() + UNCOMPARED_DRAFT);
    AtomicLong bytes = new AtomicLong();
    FormerFolder folder =
        FormerFolder.of(group, name, Reason.UNCOMPARED, server.runtime().currentTimeMillis());
    String outcome = "stays in " + pathOf(folder) + " for " + server.settings().retention();
    try {
      folders.prepare(copy, folder);
      try (Snapshot captured = state.get();
          SnapshotStore snapshots = FileSnapshotStore.on(disk, copy.resolve("snapshots"));
          LogStore entries = FileLogStore.on(disk, copy.resolve("log"), CHUNK_BYTES)) {
        storeWithinLimit(captured, snapshots.create(group, meta), bytes);
        OfflineLog.bootstrap(entries, group, meta.last(), meta.membership().membership());
      }
      folders.publish(copy, folder);
      retain(List.of(folder));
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
    deleteQuietly(folders.unfinished(group));
  }

  private void deleteQuietly(Path copy) {
    try {
      if (disk.exists(copy)) {
        disk.deleteAll(copy);
        disk.force(folders.root());
      }
    } catch (IOException e) {
      log.warn("{}: can't delete {}", server.name(), copy, e);
    }
  }

  /**
   * Completes the copy that {@link #begin} has started, if any, by moving the state machine's directory into it. This also works
   * after a crash.
   */
  void finish(GroupId group, Path state) throws IOException {
    FormerFolder copy =
        folders.finish(group, state, server.runtime().currentTimeMillis()).orElse(null);
    if (copy == null) {
      return;
    } else if (!copy.reason().awaitsOperator()) {
      log.warn(
          "{}: keeps its former replica of {} in {} for {}",
          server.name(),
          copy.nameOf(group),
          pathOf(copy),
          server.settings().retention());
    }
    retain(List.of(copy));
  }

  /** Schedules the deletion of the copies that expire, and asks the operator to decide about the others. */
  private void retain(List<FormerFolder> found) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (FormerFolder copy : found) {
      copies.put(copy.name(), new Copy(copy, folders.describe(copy)));
      forgetOnceDeleted(copy);
      Optional<List<Claim>> claims = claimsOf(copy);
      if (claims.isPresent()) {
        lane.execute(() -> awaitProofOfLog(copy, claims.get(), true));
      } else if (copy.reason().awaitsOperator()) {
        kept.add(pathOf(copy));
      } else {
        copy.group()
            .ifPresent(group -> {
              deleteLater(copy, group);
              lane.execute(() -> awaitProof(copy, group));
            });
      }
    }
    warnOf(kept);
  }

  private void warnOf(List<Path> kept) {
    if (!kept.isEmpty()) {
      log.warn(
          "{}: a repair has kept former data in {}, which may be the only copy of some commands. Delete it with"
              + " delete-former-data if the cluster has all your data. See docs/library/former-replica.md",
          server.name(),
          kept);
    }
  }

  private Optional<List<Claim>> claimsOf(FormerFolder copy) throws IOException {
    return copy.reason() == Reason.DAMAGED_LOG_UNPROVEN
        ? new LogProof(folders, copy).read()
        : Optional.empty();
  }

  /**
   * Frees the space of a log's repair once each group has its entries. If a group lacks only entries that weren't known to be
   * committed, waits for the retention first. If it lacks others, leaves the copy to the operator.
   *
   * @param isWhole whether the groups that were checked so far have all their entries
   */
  private void awaitProofOfLog(FormerFolder copy, List<Claim> claims, boolean isWhole) {
    List<Claim> open = new ArrayList<>();
    boolean hasAll = isWhole;
    for (Claim claim : claims) {
      Optional<Boolean> hasCommitted = has(claim.group(), claim.committed());
      if (hasCommitted.isEmpty()) {
        open.add(claim);
      } else if (!hasCommitted.get()) {
        warnOf(List.of(pathOf(copy)));
        return;
      } else {
        hasAll &= has(claim.group(), claim.whole()).orElse(false);
      }
    }
    boolean isStillWhole = hasAll;
    if (open.isEmpty()) {
      lane.schedule(
          isStillWhole ? Duration.ZERO : server.settings().retention(), () -> keepOnlyLog(copy));
    } else if (copies.containsKey(copy.name())) {
      lane.schedule(PROOF_PAUSE, () -> awaitProofOfLog(copy, open, isStillWhole));
    }
  }

  private Optional<Boolean> has(long group, History entries) {
    return Optional.ofNullable(server.metadata().state().groups().get(group))
        .flatMap(record -> groups.has(record, entries));
  }

  private void keepOnlyLog(FormerFolder copy) {
    try {
      if (copies.containsKey(copy.name())) {
        FormerFolder rest = folders.keepOnlyLog(copy);
        copies.put(rest.name(), new Copy(rest, folders.describe(rest)));
        folders.surplusLogs().forEach(surplus -> delete(surplus.name()));
      }
    } catch (IOException | StorageException e) {
      log.warn("{}: can't free {}; retrying: {}", server.name(), pathOf(copy), e.toString());
      lane.schedule(RECHECK_PAUSE, () -> keepOnlyLog(copy));
    }
  }

  private void forgetOnceDeleted(FormerFolder copy) {
    lane.schedule(
        RECHECK_PAUSE,
        () -> {
          try {
            if (!folders.exists(copy)) {
              copies.remove(copy.name());
              return;
            }
          } catch (IOException e) {
            log.debug("{}: can't look for {}", server.name(), pathOf(copy), e);
          }
          forgetOnceDeleted(copy);
        });
  }

  /** Deletes the finished copy with this name, if there is one. */
  void delete(String name) {
    Copy copy = copies.get(name);
    if (copy != null) {
      try {
        folders.delete(copy.folder);
      } catch (IOException e) {
        throw new StorageException("can't delete " + pathOf(copy.folder) + ": " + e, e);
      }
      copies.remove(name);
    }
  }

  /**
   * Deletes all copies of a group's damaged replicas except the latest. With the copy of the next repair, a failing disk then keeps two
   * for each group, as it does for its log.
   */
  void keepOnlyLatest(GroupId group) {
    copiesOf(group, Set.of(Reason.DAMAGED)).reversed().stream()
        .skip(1)
        .filter(this::isProved)
        .forEach(copy -> delete(copy.name()));
  }

  private boolean isProved(FormerFolder copy) {
    try {
      return !disk.exists(pathOf(copy).resolve(UNPROVEN_HISTORY));
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns when a group was repaired, in milliseconds since 1970 and in rising order. Doesn't block. */
  List<Long> timesOf(GroupId group) {
    return copiesOf(group, Set.of(Reason.DAMAGED, Reason.OUTVOTED)).stream()
        .map(FormerFolder::millis)
        .toList();
  }

  private List<FormerFolder> copiesOf(GroupId group, Set<Reason> reasons) {
    return copies.values().stream()
        .map(Copy::folder)
        .filter(copy -> copy.group().equals(Optional.of(group)) && reasons.contains(copy.reason()))
        .sorted(Comparator.comparingLong(FormerFolder::millis))
        .toList();
  }

  private Path pathOf(FormerFolder copy) {
    return folders.root().resolve(copy.name());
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

  /**
   * Deletes a copy after the retention. If its group isn't healthy then, the retention begins again, because the copy may hold
   * the only remaining data.
   */
  private void deleteLater(FormerFolder copy, GroupId group) {
    lane.schedule(
        server.settings().retention(),
        () -> {
          GroupRecord record = server.metadata().state().groups().get(group.value());
          try {
            if (record != null && groups.isHealthy(record) && isProved(copy)) {
              delete(copy.name());
            } else if (copies.containsKey(copy.name())) {
              deleteLater(copy, group);
            }
          } catch (StorageException e) {
            log.warn("{}: {}", server.name(), e.getMessage(), e);
          }
        });
  }
}
