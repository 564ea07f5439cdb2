package io.balsa.raft.server.host;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates groups from existing data (decision 99). The metadata has already reserved the group's name for one host's directory.
 * The imported data becomes the snapshot before the group's first entry, which the other hosts receive like any new replica.
 * Thread-safe.
 */
public final class Imports {
  private static final Logger log = LoggerFactory.getLogger(Imports.class);
  private static final EntryId BASE = new EntryId(1, 1);

  private final ServerContext server;
  private final Replicas replicas;
  private final RaftRuntime.Lane lane;
  private final CompletableFuture<Void> stopped;
  private final Path root;
  private final AtomicLong attempts = new AtomicLong();

  /** Deletes the files of interrupted imports. */
  Imports(
      ServerContext server,
      Replicas replicas,
      RaftRuntime.Lane lane,
      CompletableFuture<Void> stopped) {
    this.server = server;
    this.replicas = replicas;
    this.lane = lane;
    this.stopped = stopped;
    root = server.settings().directory().resolve("imports");
    delete(root);
  }

  /** Returns whether this host's copy of the metadata has reached a version. */
  public boolean knows(long version) {
    return server.metadata().state().version() >= version;
  }

  /**
   * Refuses an import during an upgrade that isn't finalized. The group would begin with the newer version, and keep the hosts
   * from returning to the former release. Blocks.
   */
  public void requireFinalized(String name) {
    Metadata metadata = server.metadata().state();
    Optional<GroupRecord> reserved =
        metadata.named(name).filter(group -> group.getState() == GroupRecord.State.LIVE).findAny();
    OptionalInt finalized =
        metadata.firstVersion(name, server.settings().machines().containsKey(name));
    if (reserved.filter(group -> Metadata.hasEverSettled(group)).isEmpty()
        && finalized.isPresent()
        && finalized.getAsInt() < ownVersion(name).orElse(0)) {
      throw new RefusedException(
          Problem.of(Cause.UPGRADE_UNFINALIZED)
              .withGroup(name)
              .withDetail(reserved.isPresent() ? "delete the waiting group, and " : ""));
    }
  }

  /**
   * Fails unless the imported state machine has the same version as this host's. An older one would begin the group with old
   * behaviour, and no replica could open a newer one.
   */
  private void requireOwnVersion(String name, int version) {
    if (!ownVersion(name).equals(OptionalInt.of(version))) {
      throw new IllegalArgumentException(
          "the imported state machine has version %d, unlike this host's state machine for %s. Give both the same, and repeat the call"
              .formatted(version, name));
    }
  }

  /**
   * Imports the data, or returns false if an earlier import has already started the group. Blocks, and reads the data on the
   * calling thread.
   */
  public boolean run(GroupRecord group, Function<Path, StateMachine<Bytes>> source) {
    if (!group.getImporter().equals(server.name())) {
      throw new RefusedException(
          Problem.of(Cause.GROUP_EXISTS)
              .withGroup(group.getName())
              .withDetail(
                  (group.getImporter().isEmpty()
                          ? "and wasn't imported"
                          : "for the data of " + group.getImporter())
                      + ". To replace it, delete it first"));
    }
    try {
      return runReserved(group, source);
    } catch (RefusedException e) {
      throw new OutcomeUnknownException(e.problems()); // The name is reserved by now.
    }
  }

  private static OutcomeUnknownException failed(GroupRecord group, String why) {
    return new OutcomeUnknownException(
        Problem.of(Cause.IMPORT_FAILED).withGroup(group.getName()).withDetail(why));
  }

  private boolean runReserved(GroupRecord group, Function<Path, StateMachine<Bytes>> source) {
    if (!ifWaiting(group, () -> CompletableFuture.completedFuture(true))) {
      return false;
    }
    requireFinalized(group.getName());
    Path scratch = root.resolve(Long.toString(attempts.incrementAndGet()));
    try {
      server.settings().disk().createDirectories(scratch);
      StateMachine<Bytes> machine = source.apply(scratch);
      try (Snapshot state = capture(group.getName(), machine)) {
        return ifWaiting(group, () -> begin(group, state, machine.version()));
      } finally {
        replicas.machines.close(machine);
      }
    } catch (IOException e) {
      throw new StorageException("can't use " + scratch + ": " + e, e);
    } finally {
      delete(scratch);
    }
  }

  private Snapshot capture(String name, StateMachine<Bytes> machine) {
    requireOwnVersion(name, machine.version());
    if (machine instanceof DurableStateMachine<?> durable
        && !durable.lastApplied().equals(EntryId.ZERO)) {
      throw new IllegalArgumentException(
          "the state has belonged to a group, whose sessions must not be imported. Copy its data into a new state, and repeat the call");
    }
    StateMachine<?> hosted = SessionStateMachine.of(machine, ResultCodec.BYTES);
    hosted.onVersionFinalized(machine.version());
    return hosted.capture();
  }

  /**
   * Runs a step of the import on the agent's lane if the group still waits for this host's data, and awaits its result. Returns
   * false if the group has already started.
   */
  private boolean ifWaiting(GroupRecord group, Supplier<CompletableFuture<Boolean>> step) {
    Executor whenIdle = task -> lane.execute(() -> replicas.whenIdle(group.getId()).execute(task));
    Runnable open =
        () -> {
          if (isReserved(group)) {
            replicas.ensureOpen(group);
          }
        };
    return await(
        CompletableFuture.runAsync(open, whenIdle)
            .thenComposeAsync(
                opened ->
                    isReserved(group) && requireRunning(group).isUnused()
                        ? step.get()
                        : CompletableFuture.completedFuture(false),
                whenIdle));
  }

  /**
   * Returns true if the group is still reserved for an import into this data directory, and false if it has already started.
   * Throws an exception if the group was deleted, or this host has lost its replica.
   */
  private boolean isReserved(GroupRecord reserved) {
    GroupRecord group = server.metadata().state().requireLive(reserved.getName());
    if (group.getId() != reserved.getId()) {
      throw failed(group, group.getName() + " was deleted meanwhile. Nothing was imported");
    } else if (Metadata.hasEverSettled(group) || group.getEpoch() > 0) {
      return false;
    } else if (replicas.initialMembership(group).voters().isEmpty()) {
      throw failed(
          group,
          "this host has lost its replica since the import of %s began. If the group has no leader, delete it, and import it again"
              .formatted(group.getName()));
    }
    return true;
  }

  private Replica requireRunning(GroupRecord group) {
    Replica replica = replicas.get(group.getId());
    if (replica == null || !replica.isRunning()) {
      throw failed(
          group,
          "this host can't run "
              + group.getName()
              + replicas
                  .failureOf(group.getId())
                  .map(failure -> ": " + failure + ". Delete the group, and import it again")
                  .orElse(" at present"));
    }
    return replica;
  }

  private CompletableFuture<Boolean> begin(GroupRecord group, Snapshot state, int version) {
    GroupId id = GroupId.of(group.getId());
    Membership first =
        replicas.initialMembership(group).withVersions(Membership.Versions.of(version));
    CompletableFuture<Void> filled =
        replicas.fill(
            group,
            (store, snapshots) -> {
              write(
                  state,
                  snapshots.create(id, new SnapshotMeta(BASE, new MembershipEntry(BASE, first))));
              OfflineLog.bootstrap(store, id, BASE, first); // This write decides the import.
            });
    return CompletableFuture.supplyAsync(
        () -> {
          filled.join();
          var _ = requireRunning(group);
          log.info("{}: imported {}", server.name(), group.getName());
          return true;
        },
        replicas.whenIdle(group.getId()));
  }

  private static void write(Snapshot state, SnapshotStore.Writer writer) {
    try {
      SnapshotParts.store(state, writer);
    } catch (IOException e) {
      throw new StorageException("can't write the imported state: " + e, e);
    }
  }

  private OptionalInt ownVersion(String name) {
    return await(
        CompletableFuture.completedFuture(name).thenComposeAsync(replicas.machines::version, lane));
  }

  private <T> T await(CompletableFuture<T> result) {
    server
        .runtime()
        .join(CompletableFuture.anyOf(result, stopped).handle((value, failure) -> true));
    if (!result.isDone()) {
      throw new OutcomeUnknownException(Problem.of(Cause.SERVER_STOPPED).withHost(server.name()));
    }
    try {
      return result.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  private void delete(Path scratch) {
    try {
      if (server.settings().disk().exists(scratch)) {
        server.settings().disk().deleteAll(scratch);
      }
    } catch (IOException e) {
      log.warn("{}: can't delete {}; the next start tries again", server.name(), scratch, e);
    }
  }
}
