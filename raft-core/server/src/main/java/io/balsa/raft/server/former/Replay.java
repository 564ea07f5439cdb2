package io.balsa.raft.server.former;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the state of a former replica: makes a temporary duplicate of it the only member of its group, on a network of its own.
 * Blocks. Not thread-safe.
 */
@Internal
public final class Replay implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Replay.class);
  private static final NodeId SELF = NodeId.of("former-replica");
  private static final Disk DISK = Disk.ofSystemWithoutFlush();
  private static final long SEGMENT_BYTES = 1 << 20;

  private final FormerFolder copy;
  private final GroupId group;
  private final Path scratch;
  private AutoCloseable openMachine = () -> {};

  private Replay(FormerFolder copy, GroupId group, Path scratch) {
    this.copy = copy;
    this.group = group;
    this.scratch = scratch;
  }

  /** Duplicates one replica of a copy. The name of its group is needed only for a copy of all groups. */
  public static Replay of(FormerFolders folders, String name, Optional<String> groupName) {
    try {
      List<FormerFolder> copies = folders.list();
      FormerFolder copy = find(copies, name, folders);
      GroupId group = choose(copy, groupName);
      requireDataHost(folders.directory());
      Replay replay = new Replay(copy, group, Files.createTempDirectory("balsa-former-"));
      try {
        duplicate(folders.locate(copy, Part.LOG), replay.path(Part.LOG));
        duplicate(folders.locate(copy, Part.SNAPSHOTS), replay.path(Part.SNAPSHOTS));
        duplicate(replay.findState(folders, copies), replay.path(Part.STATE));
        Files.deleteIfExists(replay.path(Part.LOG).resolve("identity")); // That of the host.
        return replay;
      } catch (IOException | RuntimeException e) {
        try (replay) {
          throw e;
        }
      }
    } catch (IOException e) {
      throw new StorageException("can't duplicate " + name + ": " + e, e);
    }
  }

  /** The log of a witness has no commands, so its replay would look like an empty state. */
  private static void requireDataHost(Path directory) throws IOException {
    Path kind = directory.resolve("kind");
    if (Files.exists(kind) && Files.readString(kind).startsWith("witness")) {
      throw new IllegalArgumentException(directory + " belongs to a witness, which has no data");
    }
  }

  private static FormerFolder find(List<FormerFolder> copies, String name, FormerFolders folders) {
    return copies.stream()
        .filter(copy -> copy.name().equals(name))
        .findAny()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "%s has no former data named %s, only %s"
                    .formatted(
                        folders.directory(),
                        name,
                        copies.stream().map(FormerFolder::name).toList())));
  }

  private static GroupId choose(FormerFolder copy, Optional<String> groupName) {
    List<GroupId> groups = copy.groups().keySet().stream().map(GroupId::of).toList();
    return groupName
        .map(name ->
            groups.stream()
                .filter(id -> copy.nameOf(id).equals(name))
                .findFirst()
                .or(() ->
                    Optional.of(name)
                        .filter(id -> copy.group().isEmpty() && id.matches("g\\d{1,18}"))
                        .map(id -> GroupId.of(Long.parseLong(id.substring(1))))))
        .orElseGet(copy::group)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "name one of the groups in %s: %s"
                    .formatted(copy.name(), groups.stream().map(copy::nameOf).toList())));
  }

  /** A copy that a crash has interrupted has no state. The repair of the log has kept that with the states of all groups. */
  private Path findState(FormerFolders folders, List<FormerFolder> copies) throws IOException {
    String id = Long.toString(group.value());
    Path own = folders.locate(copy, Part.STATE);
    if (copy.group().isEmpty()) {
      return own.resolve(id);
    }
    Optional<FormerFolder> repair =
        copies.stream()
            .filter(other -> other.reason() == Reason.DAMAGED_LOG_UNPROVEN)
            .min(Comparator.comparingLong(other -> Math.abs(other.millis() - copy.millis())));
    return copy.reason() == Reason.UNKNOWN && Files.notExists(own) && repair.isPresent()
        ? folders.locate(repair.get(), Part.STATE).resolve(id)
        : own;
  }

  private static void duplicate(Path source, Path target) throws IOException {
    Files.createDirectories(target);
    if (Files.exists(source)) {
      try (Stream<Path> tree = Files.walk(source, FileVisitOption.FOLLOW_LINKS)) {
        for (Path file : tree.skip(1).toList()) {
          Files.copy(file, target.resolve(source.relativize(file)));
        }
      }
    }
  }

  /** Creates the state machine on the duplicate of its directory. */
  public <M extends StateMachine<Bytes>> M open(Function<Path, M> machines) {
    M machine = machines.apply(path(Part.STATE));
    if (machine instanceof AutoCloseable closeable) {
      openMachine = closeable;
    }
    return machine;
  }

  /** Brings the state machine to the end of the log. Returns false if a copy of all groups has no readable log. */
  public boolean applyTo(
      StateMachine<Bytes> machine, Function<Path, ? extends LogStore> logStores) {
    StateMachine<?> sessions = SessionStateMachine.of(machine, ResultCodec.BYTES);
    Optional<EntryId> applied =
        sessions instanceof DurableStateMachine<?> durable
            ? Optional.of(durable.lastApplied())
            : Optional.empty();
    boolean isOfAll = copy.group().isEmpty();
    Supplier<LogStore> entries =
        () -> isOfAll ? logStores.apply(path(Part.LOG)) : logIn(path(Part.LOG));
    try {
      makeOnlyVoter(entries, applied);
    } catch (DataCorruptionException damage) {
      if (!isOfAll) {
        throw damage;
      }
      restoreSnapshot(sessions, applied, damage);
      log.warn("{} lacks its last commands: {}", copy.name(), damage.getMessage());
      return false;
    }
    run(entries, sessions);
    return true;
  }

  private void makeOnlyVoter(Supplier<LogStore> entries, Optional<EntryId> applied) {
    try (LogStore store = entries.get();
        SnapshotStore snapshots = snapshots()) {
      if (!store.groups().containsKey(group)) {
        throw new DataCorruptionException("the log of " + copy.name() + " lacks the group");
      }
      // A replica that has stored a snapshot from the majority just before it stopped would show
      // the majority's state.
      if (copy.reason() == Reason.OUTVOTED
          && snapshots
              .latest(group)
              .filter(meta -> OfflineLog.contradicts(store, group, meta))
              .isPresent()) {
        snapshots.delete(group);
        if (applied.orElse(EntryId.ZERO).index() < store.open(group).base().index()) {
          throw new StorageException(
              "the state of %s can't be rebuilt: a snapshot from the majority has replaced the one after which its log begins"
                  .formatted(copy.name()));
        }
      }
      var _ = OfflineLog.makeOnlyVoter(store, snapshots, group, SELF, applied, Membership::data);
    }
  }

  /** Restores the snapshot if it is newer than the state on disk. Throws the damage of the log if neither exists. */
  private void restoreSnapshot(
      StateMachine<?> sessions, Optional<EntryId> applied, DataCorruptionException damage) {
    long stateEnd = applied.orElse(EntryId.ZERO).index();
    Optional<SnapshotMeta> newer;
    try (SnapshotStore snapshots = snapshots()) {
      newer = snapshots.latest(group).filter(meta -> meta.index() > stateEnd);
    }
    if (newer.isPresent()) {
      Supplier<LogStore> empty = () -> logIn(scratch.resolve("empty-log"));
      try (LogStore store = empty.get()) {
        OfflineLog.restore(store, group, newer.get(), 0, SELF.value());
      }
      makeOnlyVoter(empty, applied);
      run(empty, sessions);
    } else if (stateEnd == 0) {
      throw damage;
    }
  }

  private void run(Supplier<LogStore> entries, StateMachine<?> sessions) {
    try (RaftHost host =
        RaftHost.builder(SELF)
            .transport(new MemoryNetwork().transport(SELF))
            .logStore(entries.get())
            .snapshotStore(snapshots())
            .start()) {
      RaftNode<?> node = host.openGroup(group, sessions, Membership.NONE);
      while (!hasAppliedAll(node)) {
        log.info("still applying the log of {}", copy.name());
      }
    }
  }

  private static boolean hasAppliedAll(RaftNode<?> node) {
    try {
      var _ = node.awaitLeader(Duration.ofHours(1));
      var _ = node.readBarrier().join();
      return true;
    } catch (CompletionException e) {
      if (e.getCause() instanceof ReadFailedException) {
        return false;
      }
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  private static LogStore logIn(Path directory) {
    return FileLogStore.on(DISK, directory, SEGMENT_BYTES);
  }

  private SnapshotStore snapshots() {
    return FileSnapshotStore.on(DISK, path(Part.SNAPSHOTS));
  }

  private Path path(Part part) {
    return scratch.resolve(part.directory());
  }

  /** Closes the state machine, and deletes the duplicate. Idempotent. */
  @Override
  public void close() {
    AutoCloseable machine = openMachine;
    openMachine = () -> {};
    try {
      try {
        machine.close();
      } finally {
        DISK.deleteAll(scratch);
      }
    } catch (Exception e) {
      throw new StorageException("can't close the duplicate in " + scratch + ": " + e, e);
    }
  }
}
